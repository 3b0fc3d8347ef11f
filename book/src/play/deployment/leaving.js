// Keeps the reader from leaving the page by accident. The work is not stored for a return: a browser writes its storage
// and its history to disk, and a paste can hold a password in a form that `secrets.js` does not recognise.

/**
 * @param {HTMLElement} element
 * @param {() => boolean} hasWork
 */
export function guardAgainstLeaving(element, hasWork) {
    // mdBook turns the page when an arrow key reaches the document. After a click on plain text, its target is the body.
    document.documentElement.addEventListener("keydown", event => {
        const isOurs = hasWork() || event.composedPath().includes(element);
        if (isOurs && ["ArrowLeft", "ArrowRight"].includes(event.key)) event.stopPropagation();
    });
    document.addEventListener("click", event => {
        const link = /** @type {Element} */ (event.target).closest("a");
        if (link?.href && link.pathname !== location.pathname && hasWork()) link.target = "_blank";
    }, { capture: true });
    // A page cannot prevent going back, reloading or closing. It can only make the browser ask first.
    addEventListener("beforeunload", event => {
        if (hasWork()) event.preventDefault();
    });
}
