// A question that a reader answers before anything happens, and the reply below it.

import { make, reveal, withCode } from "./dom.js";
import { sentences, t } from "./language.js";
import { withStorage } from "./storage.js";

export class Question {
    /** `element` is the scene or experiment in the page; `name` tells its question from all others in the book. */
    constructor(element, block, name) {
        Object.assign(this, { element, block, key: `workbook-guess-${name}` });
        // The guess is stored as its English text: another edition may have the choices in another order, or in another language.
        const stored = withStorage(storage => storage.getItem(this.key));
        const choices = block.guesses.map((text, place) => {
            const value = block.english?.[place] ?? text;
            const onchange = () => withStorage(storage => storage.setItem(this.key, value));
            const choice = make("input", { type: "radio", name: this.key, value, checked: value === stored, onchange });
            return make("label", {}, choice, make("span", {}, withCode(text)));
        });
        this.choices = make("fieldset", { class: "play-question" }, make("legend", {}, withCode(block.question)), choices);
        this.reply = make("div", { class: "play-answer", "aria-live": "polite" });
        this.root = make("div", {}, this.choices, this.reply);
    }

    /** Makes the guess final. This must happen before the reader sees anything that gives the answer away. */
    lock() {
        this.choices.disabled = true;
    }

    /** Says whether the guess was right and why, with `more` below. */
    answer(...more) {
        const { guesses, answer, because } = this.block;
        const guess = [...this.choices.elements].findIndex(choice => choice.checked) + 1;
        const correction = sentences(guess && t("Not quite."), t("The answer: {answer}", { answer: guesses[answer - 1] }));
        const verdict = guess === answer ? t("You guessed right.") : correction;
        this.reply.replaceChildren(make("p", { class: "play-verdict" }, withCode(verdict)), make("p", {}, withCode(because)), ...more);
        this.lock();
        // The chapter's text that would have given the answer away.
        const below = this.element.parentElement.nextElementSibling;
        if (below?.matches("details.outcome")) below.open = true;
        reveal(this.reply, this.element);
    }

    forget() {
        withStorage(storage => storage.removeItem(this.key));
    }
}
