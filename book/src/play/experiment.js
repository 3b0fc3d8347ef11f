// An experiment: a question, a button, and then a picture with a control or two. The engine answers with the chapters' own code.

import { make } from "./dom.js";
import { ask } from "./engine.js";
import { Question } from "./question.js";
import { Reads } from "./reads.js";
import { Ring } from "./ring.js";
import { Servers } from "./servers.js";
import { styles } from "./styles.js";

const KINDS = { reads: Reads, ring: Ring, servers: Servers };

/** Fills the element. */
export async function open(element) {
    const block = JSON.parse(element.dataset.block);
    const kind = new KINDS[block.name](show);
    const question = new Question(element, block, block.name);
    let isOpen = false;
    let last = 0;

    /** Asks the engine for the experiment that the controls describe, and shows its answer. Answers to earlier requests are ignored. */
    async function show() {
        const turn = ++last;
        const answer = await ask({ experiment: block.name, ...kind.wanted(isOpen) }).catch(error => ({ error: error.message }));
        if (turn !== last) return;
        if (answer.error) status.textContent = answer.error;
        else kind.show(answer, isOpen);
    }

    const status = make("p", { class: "play-status", role: "status" });
    const button = make("button", { type: "button", class: "play-first", onclick: start }, block.button);
    const controls = make("div", { class: "play-row", hidden: true }, kind.controls);

    async function start() {
        isOpen = true;
        question.lock();
        await show();
        button.hidden = true;
        controls.hidden = false;
        controls.querySelector("input, select").focus({ preventScroll: true });
        question.answer();
    }

    await styles();
    await show();
    if (status.textContent) throw new Error(status.textContent);
    element.append(make("section", { class: "play started", "aria-label": block.question }, question.root, make("div", {}, button), kind.picture, status, controls));
    element.setAttribute("ready", "");
}
