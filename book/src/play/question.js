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
        /** Says why the choices are disabled, until the reader starts the run. */
        this.note = make("p", { class: "play-final", hidden: true });
        this.root = make("div", {}, this.choices, this.note, this.reply);
        /** The chapter's text that gives the answer away. */
        const below = element.parentElement.nextElementSibling;
        this.outcome = below?.matches("details.outcome") ? below : null;
        this.restore();
        const watchOutcome = () => this.outcome?.open && this.giveAway();
        this.outcome?.addEventListener("toggle", watchOutcome);
        watchOutcome();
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
        if (isFinal && !this.hasBegun) this.showNote();
        return isFinal;
    }

    disable() {
        this.choices.disabled = true;
        this.choices.title = t("A guess is final once the run has begun.");
    }

    showNote() {
        this.note.hidden = false;
        this.note.textContent = this.chosen
            ? t("Your guess is final, because you have seen the run or its answer. Play it to get the verdict.")
            : t("You have seen the answer, so you can no longer guess.");
    }

    /** Something else than the run shows the answer, so the guess is final, even if there is none. */
    giveAway() {
        this.disable();
        this.storeAsFinal();
        if (!this.hasBegun) this.showNote();
    }

    /** Makes the guess final. This must happen before the reader sees anything that gives the answer away. */
    lock() {
        this.hasBegun = this.note.hidden = true;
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
        this.lock();
        this.giveAway();
        const { guesses, answer, because } = this.block;
        const guess = [...this.choices.elements].indexOf(this.chosen) + 1;
        const correction = sentences(guess && t("Not quite."), t("The answer: {answer}", { answer: guesses[answer - 1] }));
        const verdict = guess === answer ? t("You guessed right.") : correction;
        this.reply.replaceChildren(make("p", { class: "play-verdict" }, withCode(verdict)), make("p", {}, withCode(because)), ...more);
        if (this.outcome) this.outcome.open = true;
        reveal(this.reply, this.element);
    }
}
