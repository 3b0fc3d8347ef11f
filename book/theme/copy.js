// Adds a Copy button to each terminal block. The preprocessor has put the block's commands into `data-copy`.
// One more button follows the pointer, and copies only the command under it, from `data-command`.
// Neither reads the visible text, because the search's highlights split it, and a browser's translation replaces it.

{
    /** @type {Record<string, string>} */
    const translations = Reflect.get(globalThis, "haWords")?.texts ?? {};
    const t = (/** @type {string} */ english) => translations[english] ?? english;
    const FEEDBACK_MS = 2000;

    /**
     * Browsers offer `navigator.clipboard` only on secure origins, and a class may read the book over plain HTTP.
     * @param {string} text
     * @returns {Promise<boolean>} whether the text is on the clipboard
     */
    const copy = async text => {
        if (navigator.clipboard) return navigator.clipboard.writeText(text).then(() => true, () => false);
        const field = Object.assign(document.createElement("textarea"), { value: text, readOnly: true });
        field.style.cssText = "position: fixed; top: 0; opacity: 0";
        document.body.append(field);
        field.select();
        const isCopied = document.execCommand("copy");
        field.remove();
        return isCopied;
    };

    /**
     * The style sheet draws the label, so that it is not part of the block's text.
     * @param {string} className
     * @param {string} title
     * @param {string} text
     */
    const createButton = (className, title, text) => {
        const button = Object.assign(document.createElement("button"), { type: "button", className });
        const label = (/** @type {string} */ text) => button.setAttribute("aria-label", text);
        label(title);
        button.addEventListener("click", async () => {
            label((await copy(text)) ? t("Copied") : t("Not copied"));
            button.focus({ preventScroll: true });
            button.classList.add("pressed");
            setTimeout(() => {
                label(title);
                button.classList.remove("pressed");
            }, FEEDBACK_MS);
        });
        return button;
    };

    /** @param {Element} line Any line of a command. */
    const offerCommand = line => {
        let first = line;
        while (first.matches(".more") && first.previousElementSibling) first = first.previousElementSibling;
        const command = first.getAttribute("data-command");
        if (!command || first.querySelector(".copy-line")) return;
        const button = createButton("copy-line", t("Copy this command"), command);
        button.title = t("Copy this command");
        document.querySelector(".copy-line")?.remove();
        first.prepend(button);
    };

    for (const block of document.querySelectorAll("pre[data-copy]")) {
        const title = t("Copy" /* A verb, on the button of a terminal block. */);
        block.prepend(createButton("copy", title, block.getAttribute("data-copy") ?? ""));
        block.addEventListener("pointerover", ({ target }) => {
            const line = target instanceof Element && target.closest(".command, .typed");
            if (line) offerCommand(line);
        });
    }
}
