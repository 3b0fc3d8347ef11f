// A question that a reader answers before anything happens, and the reply below it.

import { make, reveal, withCode } from "./dom.js";
import { sentences, t } from "./language.js";
import { withStorage } from "./storage.js";

export class Question {
    /** `element` is the scene or experiment in the page; `name` tells its question from all others in the book. */
    constructor(element, block, name) {
        Object.assign(this, { element, block, key: `workbook-guess-${name}`, finalKey: `workbook-final-guess-${name}` });
        const choices = block.guesses.map((text, place) => {
            // The guess is stored as its English text: another edition may have the choices in another order, or in another language.
            const value = block.english?.[place] ?? text;
            const onchange = () => withStorage(storage => storage.setItem(this.key, value));
            const choice = make("input", { type: "radio", name: this.key, value, onchange });
            return make("label", {}, choice, make("span", {}, withCode(text)));
        });
        this.choices = make("fieldset", { class: "play-question" }, make("legend", {}, withCode(block.question)), choices);
        this.reply = make("div", { class: "play-answer", "aria-live": "polite" });
        this.root = make("div", {}, this.choices, this.reply);
        this.restore();
        // The reader may guess in another tab, or on a later page of the history while this page waits in the browser's cache.
        for (const type of ["storage", "pageshow"]) addEventListener(type, () => this.restore());
    }

    /** The choice that the reader has made, if any. */
    get chosen() {
        return [...this.choices.elements].find(choice => choice.checked);
    }

    /** Shows the stored guess, and returns whether it is final. An empty final guess means that the reader saw the answer without guessing. */
    restore() {
        const choices = [...this.choices.elements];
        const final = withStorage(storage => storage.getItem(this.finalKey));
        // If the book no longer offers that choice, the question is a new one.
        const isFinal = final === "" || choices.some(choice => choice.value === final);
        if (!isFinal && this.choices.disabled) return false;
        const guess = isFinal ? final : withStorage(storage => storage.getItem(this.key));
        if (guess !== null) for (const choice of choices) choice.checked = choice.value === guess;
        if (isFinal) this.disable();
        return isFinal;
    }

    disable() {
        this.choices.disabled = true;
        this.choices.title = t("A guess is final once the run has begun.");
    }

    /** Makes the guess final. This must happen before the reader sees anything that gives the answer away. */
    lock() {
        if (this.choices.disabled) return;
        this.disable();
        // A reader who has neither guessed nor seen the answer may still guess at the next start.
        if (this.chosen) this.storeAsFinal();
    }

    /** Stores the guess for good, unless another tab has already stored one. */
    storeAsFinal() {
        if (!this.restore()) withStorage(storage => storage.setItem(this.finalKey, this.chosen?.value ?? ""));
    }

    /** Says whether the guess was right and why, with `more` below. */
    answer(...more) {
        this.disable();
        this.storeAsFinal();
        const { guesses, answer, because } = this.block;
        const guess = [...this.choices.elements].indexOf(this.chosen) + 1;
        const correction = sentences(guess && t("Not quite."), t("The answer: {answer}", { answer: guesses[answer - 1] }));
        const verdict = guess === answer ? t("You guessed right.") : correction;
        this.reply.replaceChildren(make("p", { class: "play-verdict" }, withCode(verdict)), make("p", {}, withCode(because)), ...more);
        // The chapter's text that would have given the answer away.
        const below = this.element.parentElement.nextElementSibling;
        if (below?.matches("details.outcome")) below.open = true;
        reveal(this.reply, this.element);
    }
}
