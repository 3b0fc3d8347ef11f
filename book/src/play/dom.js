// Elements in one call. Text is always text: nothing here reads HTML.

const SVG = "http://www.w3.org/2000/svg";

/** An element with attributes, listeners (functions under `onclick` …) and children: elements or text. */
export function make(tag, attributes = {}, ...children) {
    return filled(document.createElement(tag), attributes, children);
}

/** The same for a drawing. */
export function draw(tag, attributes = {}, ...children) {
    return filled(document.createElementNS(SVG, tag), attributes, children);
}

function filled(element, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) {
        if (typeof value === "function") element[name] = value;
        else if (value === true) element.setAttribute(name, "");
        else if (value !== false && value !== null && value !== undefined) element.setAttribute(name, value);
    }
    element.append(...children.flat().filter(child => child !== null && child !== undefined));
    return element;
}

/** `text` with what stands between backticks as code. */
export function withCode(text) {
    return text.split("`").map((part, index) => index % 2 ? make("code", {}, part) : part);
}

export function button(label, onclick, name = null) {
    return make("button", { type: "button", class: name, onclick }, label);
}

/** Sets a text only if it differs: a screen reader would read it out again. */
export function put(element, text) {
    if (element.textContent !== text) element.textContent = text;
}

/** Whether `theme/position.js` is keeping the reader's position, after Back or the language switch. Nothing else may scroll then. */
export function isReturning() {
    return Boolean(history.state?.position);
}

/** Scrolls as little as possible to show these parts. If not all of them fit, the last one wins. */
export function bringIntoView(...parts) {
    if (isReturning()) return;
    for (const part of parts) part.scrollIntoView({ block: "nearest" });
    // After a jump upwards, mdBook's menu bar covers the text until it gets a second event.
    document.dispatchEvent(new Event("scroll"));
}

/** Scrolls one part or a list of parts into view, unless the reader has left `whole` to read something else. */
export function reveal(parts, whole) {
    const { top, bottom } = whole.getBoundingClientRect();
    if (top < innerHeight * 0.75 && bottom > innerHeight * 0.25) bringIntoView(...[parts].flat());
}

/** Changes the end of the page's address, without scrolling and without a new entry in the history. */
export function setAddress(hash) {
    try {
        history.replaceState(history.state, "", hash || location.pathname + location.search);
    } catch (error) {
        if (error.name !== "SecurityError") throw error;
    }
}
