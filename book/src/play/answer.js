// What stands below a scene's question: the answer once the run has given it, the result of a second run beside that of the first, or
// why there is no answer.

import { button, make, reveal, withCode } from "./dom.js";
import { t, tParts } from "./language.js";
import { Question } from "./question.js";
import { hasDeviated, nextStep } from "./steps.js";

export class Answer {
    constructor(player) {
        this.player = player;
        this.question = new Question(player.element, player.block, player.scene.name);
        this.root = this.question.root;
        /** For the first run and the second one: the acts that led to its result. A result stays, whatever the reader does next. */
        this.results = [null, null];
    }

    show() {
        const { player, results } = this;
        if (player.hasBegun) this.question.lock();
        if (!player.isTold) return;
        const { settled, plan, at } = player;
        if (settled?.at <= at) results[settled.isSecond ? 1 : 0] ??= plan.acts.filter(act => act.at <= settled.at);
        const isAnswered = results.some(Boolean);
        const key = isAnswered ? String(results.map(Boolean)) : this.notice();
        if (key === this.shown) return;
        this.shown = key;
        const { reply } = this.question;
        if (isAnswered) this.question.answer(...this.comparison());
        else if (key) reply.replaceChildren(make("p", {}, key), button(t("Back to the question"), () => player.restart()));
        else reply.replaceChildren();
        if (isAnswered || key && at >= player.length) reveal([player.view.log, reply], player.element);
    }

    /** Why the question has no answer yet, if the reader needs to know. */
    notice() {
        const { player } = this;
        if (player.at < player.length) return hasDeviated(player) ? t("This run goes another way than the question, so it may not answer it.") : "";
        const step = nextStep(player);
        if (step && !hasDeviated(player)) return t("The run waits for you: press “{label}”.", step);
        return t("This run went another way, and has ended without answering the question.");
    }

    /** Both values of the setting, each with its result or with the button that plays it. */
    comparison() {
        const { player, results } = this;
        const { again, settings } = player.block;
        if (!again) return [];
        const first = settings[again.setting] ?? player.scene.settings.find(({ name }) => name === again.setting).value;
        const sides = [first, again.value].map((value, index) => {
            const play = () => {
                player.replay({ ...settings, [again.setting]: value }, results.find(Boolean));
                player.view.follow();
            };
            const result = results[index] ? make("p", {}, withCode(again.results[index])) : button(t("Play the same again"), play);
            return make("div", {}, make("p", {}, tParts("With {value}" /* Above the result of a run with this value of a setting. */, { value: make("code", {}, value) })), result);
        });
        return [make("p", {}, make("code", {}, again.setting)), make("div", { class: "play-results" }, sides)];
    }
}
