// What mdBook's page lacks for keyboards and screen readers, links into folds, the size of listings, the labels of table
// cells, and a note for Firefox.

{
    /** @type {Record<string, string>} */
    const translations = Reflect.get(globalThis, "haWords")?.texts ?? {};
    const t = (/** @type {string} */ english) => translations[english] ?? english;
    const main = /** @type {HTMLElement} */ (document.querySelector("main"));

    // The skip link does not change the address, which may hold a run or a riddle.
    const skip = Object.assign(document.createElement("a"), { className: "skip-link", href: "#mdbook-content" });
    skip.textContent = t("Skip to the content" /* The first link of a page, for keyboards. */);
    skip.addEventListener("click", event => {
        event.preventDefault();
        main.tabIndex = -1;
        main.focus();
    });
    // If it stayed focusable, each click on the text would focus it.
    main.addEventListener("blur", () => main.removeAttribute("tabindex"));
    document.body.prepend(skip);

    // mdBook's sidebar toggle is a label, which may not have `aria-expanded`, and which a keyboard cannot
    // reach.
    const toggle = /** @type {HTMLElement} */ (document.getElementById("mdbook-sidebar-toggle"));
    toggle.setAttribute("role", "button");
    toggle.tabIndex = 0;
    toggle.addEventListener("keydown", event => {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        toggle.click();
    });

    // Not every browser opens the folds around the target of a link.
    const revealTarget = () => {
        const target = document.getElementById(location.hash.slice(1));
        const closedFold = () => target?.closest("details:not([open])");
        if (!closedFold()) return;
        for (let fold = closedFold(); fold; fold = closedFold()) fold.setAttribute("open", "");
        target?.scrollIntoView();
    };
    revealTarget();
    addEventListener("hashchange", revealTarget);

    // Firefox gives each file its own `localStorage`. A page cannot detect that, so the browser's name decides.
    if (location.protocol === "file:" && navigator.userAgent.includes("Firefox/")) {
        main.querySelector(".firefox-from-disk")?.removeAttribute("hidden");
    }

    for (const listing of /** @type {NodeListOf<HTMLElement>} */ (main.querySelectorAll("pre > code"))) {
        // A Chinese character takes two columns.
        const lines = (listing.textContent ?? "").replace(/[\u2e80-\u9fff\uff01-\uff60]/g, "..").split("\n");
        listing.style.setProperty("--columns", String(Math.max(...lines.map(line => line.length))));
    }

    // A browser's translation would change commands and their output, and mdBook copies a listing as it is shown.
    for (const block of main.querySelectorAll("pre")) block.translate = false;

    for (const session of main.querySelectorAll(":scope > pre.session")) {
        session.classList.toggle("aligned", /\S {4,}\S/.test(session.textContent ?? ""));
    }

    // On a phone, `workbook.css` stacks the cells of a row, and shows each one's column heading before it.
    for (const table of main.querySelectorAll("table")) {
        const headings = [...table.querySelectorAll("thead th")].map(heading => heading.textContent ?? "");
        for (const cell of /** @type {NodeListOf<HTMLTableCellElement>} */ (table.querySelectorAll("td + td:not(:empty)"))) {
            if (headings[cell.cellIndex]) cell.dataset.heading = headings[cell.cellIndex];
        }
    }

    // A box that scrolls sideways takes the focus. The arrow keys then scroll it; elsewhere mdBook turns the
    // page with them.
    const SCROLLING = "pre > code, pre.aligned, .table-wrapper, .run-drawing";
    const scrolls = (/** @type {Element} */ box) => box.scrollWidth > box.clientWidth;
    const sizes = new ResizeObserver(entries => {
        for (const { target } of entries) {
            if (scrolls(target)) target.setAttribute("tabindex", "0");
            else target.removeAttribute("tabindex");
        }
    });
    // Some boxes always take the focus, so the style sheet needs its own mark for those that scroll.
    const shadows = new ResizeObserver(entries => {
        for (const { target } of entries) target.classList.toggle("scrolls", scrolls(target));
    });
    // A closed fold has no layout to observe, so its listings always take the focus.
    for (const listing of main.querySelectorAll("details pre > code")) listing.setAttribute("tabindex", "0");
    document.fonts.ready.then(() => {
        for (const box of main.querySelectorAll(`:is(${SCROLLING}):not([tabindex])`)) sizes.observe(box);
        for (const box of main.querySelectorAll(SCROLLING)) shadows.observe(box);
    });

    // Turning the page would also discard a reader's work, so the arrow keys do not turn it after a control was used. The
    // focus cannot tell that: it falls to the body after a click on plain text, or when a button is removed.
    const CONTROLS = "main :is(button, summary, ha-play, ha-experiment, ha-promises, ha-riddle, ha-quiz, ha-deployment)";
    let isUsingControl = false;
    for (const type of ["pointerdown", "focusin"]) {
        addEventListener(type, ({ target }) => {
            isUsingControl = target instanceof Element && target.closest(CONTROLS) !== null;
        }, { capture: true });
    }
    document.body.addEventListener("keydown", event => {
        if (event.key !== "ArrowLeft" && event.key !== "ArrowRight") return;
        const box = /** @type {Element} */ (event.target).closest(SCROLLING);
        if (isUsingControl || (box && scrolls(box))) event.stopPropagation();
    });
}
