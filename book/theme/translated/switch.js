// Lets the language switch lead to the paragraph that the reader is at, and to the run that is in view.

{
    /** The element whose run, riddle or open fork is in the address. While it or its explanation is in view, the other language shows it too. */
    const owner = () => {
        if (location.hash.startsWith("#play=")) return [...document.querySelectorAll("ha-play")].find(scene => scene.wanted?.());
        if (location.hash.startsWith("#riddle=")) return document.querySelector("ha-riddle");
        return location.hash.startsWith("#without-") ? document.querySelector("ha-promises") : null;
    };

    const isRunInView = () => {
        const element = owner();
        const explanation = element?.parentElement.nextElementSibling;
        const boxes = [element, explanation?.matches("details.outcome") && explanation].filter(Boolean).map(part => part.getBoundingClientRect());
        return boxes.some(box => box.top < innerHeight && box.bottom > 0);
    };

    const update = link => {
        haPosition.addTo(link);
        if (isRunInView()) link.hash = location.hash;
    };

    for (const link of document.querySelectorAll("a.language")) {
        // A static host answers every unknown address with the English 404 page.
        const folder = new URL(".", link.href);
        const isNotFound = document.getElementById("document-not-found-404") && document.documentElement.lang === "en";
        if (isNotFound && location.href.startsWith(folder.href) && !location.href.endsWith("/404.html")) location.replace(`${folder}404.html`);

        // Also before a reader copies the link, or opens it in another tab.
        for (const event of ["pointerdown", "focus", "click"]) link.addEventListener(event, () => update(link));
    }
}
