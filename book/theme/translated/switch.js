// Lets the switch of language lead to the section that the reader is in. Headings have the same ids in every language.

{
    /** A heading counts as reached while it is less than this part of the window below its top. */
    const REACHED = 0.25;

    /** The element whose run, riddle or open fork is in the address. While it is in view, the other language shows it too. */
    const owner = () => {
        if (location.hash.startsWith("#play=")) return [...document.querySelectorAll("ha-play")].find(scene => scene.wanted?.());
        if (location.hash.startsWith("#riddle=")) return document.querySelector("ha-riddle");
        return location.hash.startsWith("#without-") ? document.querySelector("ha-promises") : null;
    };

    const place = () => {
        const box = owner()?.getBoundingClientRect();
        if (box && box.top < innerHeight && box.bottom > 0) return location.hash;
        const headings = [...document.querySelectorAll("main :is(h2, h3, h4)[id]")].filter(heading => heading.offsetParent);
        return headings.findLast(heading => heading.getBoundingClientRect().top < innerHeight * REACHED)?.id ?? "";
    };

    for (const link of document.querySelectorAll("a.language")) {
        // A static host answers every unknown address with the English 404 page.
        const folder = new URL(".", link.href);
        const isNotFound = document.getElementById("document-not-found-404") && document.documentElement.lang === "en";
        if (isNotFound && location.href.startsWith(folder.href) && !location.href.endsWith("/404.html")) location.replace(`${folder}404.html`);

        // Also before a reader copies the link, or opens it in another tab.
        for (const event of ["pointerdown", "focus", "click"]) link.addEventListener(event, () => { link.hash = place(); });
    }
}
