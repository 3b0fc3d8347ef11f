// What an interactive element shows if its scripts or the engine cannot be loaded.

import { button, make, withCode } from "./dom.js";
import { t } from "./language.js";

/**
 * Says that the element has failed to load. If it asks a question, the figure that answers it waits for a click.
 * @param {HTMLElement} element
 * @param {unknown} error
 */
export function reportFailure(element, error) {
    // The browser's message is in the tooltip, for a reader who reports the problem.
    element.title = String(error);
    const text = t("The interactive part could not be loaded. Reload the page to try again. It needs WebAssembly, which some browser settings block.");
    const notice = make("div", { class: "load-failure" }, make("p", { role: "status" }, text));
    element.prepend(notice);

    const { question } = JSON.parse(element.dataset.block || "{}");
    const hasFigure = element.querySelector(".recorded figure") || element.parentElement?.nextElementSibling?.matches("figure.diagram");
    // A scene's preview already shows the question.
    const preview = element.querySelector(".scene-preview");
    if (question && !preview) notice.append(make("p", {}, make("b", {}, withCode(question))));
    if (!question || !hasFigure) {
        element.setAttribute("recorded", "");
        return;
    }
    const reveal = button(t("Show the answer as a figure"), () => {
        element.setAttribute("recorded", "");
        reveal.remove();
    });
    notice.append(reveal);
}
