// Translates the words of mdBook's own theme, which has no setting for them. `book/po/elsewhere.toml` lists them.

{
    const t = english => haWords.texts[english] ?? english;

    for (const name of ["title", "aria-label", "placeholder"]) {
        for (const element of document.querySelectorAll(`[${name}]:not(main *), main .buttons [${name}]`)) {
            element.setAttribute(name, t(element.getAttribute(name)));
        }
    }

    // The search's highlights may have split a label into several nodes.
    for (const label of document.querySelectorAll(".mdbook-help-title, .theme, .blockquote-tag-title")) {
        label.replaceChildren(...label.querySelectorAll("svg"), t(label.textContent.trim()));
    }

    for (const line of document.querySelectorAll("#mdbook-help-popup p")) {
        const english = [...line.childNodes].map(part => part.textContent).join("`");
        const key = textContent => Object.assign(document.createElement("kbd"), { textContent });
        line.replaceChildren(...t(english).split("`").map((part, index) => index % 2 ? key(part) : part));
    }

    // `text.css` writes this mark.
    const untranslated = t("not yet translated" /* A small mark behind a paragraph that is shown in English. */);
    document.documentElement.style.setProperty("--wb-untranslated", JSON.stringify(untranslated));
}
