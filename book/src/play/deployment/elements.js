// The small elements that the views of a report share.

import { make, withCode } from "../dom.js";

/** In a new tab, because leaving the page would discard the form. */
export const link = (/** @type {string} */ href, /** @type {string} */ label) => make("a", { href, target: "_blank" }, label);

/**
 * An item may have code between backticks. Without items, the heading is hidden too.
 * @type {(className: string, heading: string, items: string[]) => HTMLElement}
 */
export function titledList(className, heading, items) {
    return make("div", { class: className, hidden: !items.length }, make("b", {}, heading), make("ul", {}, items.map(item => make("li", {}, withCode(item)))));
}

/** Like following a link within the page, but without changing the address. */
export function jumpTo(/** @type {HTMLElement | undefined} */ element) {
    element?.focus({ preventScroll: true });
    element?.scrollIntoView({ block: "center" });
}
