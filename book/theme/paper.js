// Prepares a page for printing. The page with the whole book also gets a title page, a table of contents and
// running footers.

{
    /** @type {Record<string, string>} */
    const translations = Reflect.get(globalThis, "haWords")?.texts ?? {};
    const t = (/** @type {string} */ english) => translations[english] ?? english;
    const main = /** @type {HTMLElement} */ (document.querySelector("main"));

    /** The titles' ids of the chapters that are of no use on paper. */
    const WEB_ONLY = ["test-your-own-deployment", "what-you-have-understood", "sandbox"];

    /**
     * @param {string} tag
     * @param {Record<string, string>} properties
     * @param {(Node | string)[]} children
     */
    const make = (tag, properties, ...children) => {
        const element = Object.assign(document.createElement(tag), properties);
        element.append(...children);
        return element;
    };

    /** Puts each chapter into a section of its own, with its title in the footer. */
    const splitIntoChapters = () => {
        /** @type {HTMLElement[]} */
        const chapters = [];
        const footers = make("style", {});
        for (const node of [...main.childNodes]) {
            if (node.nodeName === "H1") {
                const name = `chapter-${chapters.length}`;
                const chapter = make("section", { className: "paper-chapter" });
                chapter.style.setProperty("page", name);
                footers.append(`@page ${name} { @bottom-left { content: "${CSS.escape(node.textContent ?? "")}"; } }\n`);
                chapters.push(chapter);
            }
            // mdBook's own page breaks would add empty sheets.
            if (node instanceof HTMLElement && node.style.breakBefore === "page") node.remove();
            else chapters.at(-1)?.append(node);
        }
        const printed = chapters.filter(chapter => !WEB_ONLY.includes(chapter.children[0].id));
        main.append(...printed);
        document.head.append(footers);
        return printed;
    };

    const titlePage = () => make(
        "header",
        { className: "paper-title" },
        make("h1", {}, document.querySelector(".menu-title")?.textContent ?? ""),
        make("p", {}, document.querySelector("meta[name=description]")?.getAttribute("content") ?? ""),
        make("p", { className: "paper-note" }, t("This is the printed edition. The answers follow their questions. The interactive scenes, riddles and quizzes are in the web edition.")),
    );

    const contents = (/** @type {HTMLElement[]} */ chapters) => {
        const entry = (/** @type {Element} */ heading) => make("li", {}, make("a", { href: `#${heading.id}` }, heading.textContent ?? ""));
        const entries = chapters.map(chapter => {
            const [title, ...sections] = [...chapter.querySelectorAll(":scope > :is(h1, h2)")].map(entry);
            title.append(make("ul", {}, ...sections));
            return title;
        });
        return make("nav", { className: "paper-contents" }, make("h1", {}, t("Table of contents")), make("ul", {}, ...entries));
    };

    /** @type {(() => void)[]} What restores the page after printing. */
    const undo = [];

    addEventListener("beforeprint", () => {
        for (const fold of /** @type {NodeListOf<HTMLDetailsElement>} */ (main.querySelectorAll("details:not([open])"))) {
            fold.open = true;
            undo.push(() => { fold.open = false; });
        }
        // Paper is white, whichever theme the reader has chosen.
        const { classList } = document.documentElement;
        for (const theme of ["coal", "navy", "ayu", "rust"]) {
            if (classList.replace(theme, "light")) undo.push(() => classList.replace("light", theme));
        }
        for (const sheet of /** @type {NodeListOf<HTMLLinkElement>} */ (document.querySelectorAll("link[id^=mdbook-][id$=-css]"))) {
            const { disabled } = sheet;
            sheet.disabled = sheet.id !== "mdbook-highlight-css";
            undo.push(() => { sheet.disabled = disabled; });
        }
    });
    addEventListener("afterprint", () => undo.splice(0).forEach(restore => restore()));

    if (/\/print(\.html)?$/.test(location.pathname)) main.prepend(titlePage(), contents(splitIntoChapters()));
}
