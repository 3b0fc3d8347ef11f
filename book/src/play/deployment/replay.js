// The player for a row's run.

/** @import { Act, Run } from "./types.js" */
import { words } from "../acts.js";
import { RequestPlayer } from "../request.js";
import { narration } from "./narration.js";
import { planOf } from "./requests.js";

export class Replay extends RequestPlayer {
    /**
     * @param {HTMLElement} element
     * @param {Run} run
     * @param {string} about
     */
    constructor(element, run, about) {
        const plan = planOf(run);
        super(element, plan, [], about);
        /** @type {Act[]} The acts of the failure. The reader can add others. */
        this.scripted = plan.acts;
    }

    story() {
        return super.story().map((/** @type {{at: number, text: string}} */ line) => {
            const act = this.scripted.find(act => act.at === line.at && words(act) === line.text);
            return act ? { ...line, text: narration(act) } : line;
        });
    }
}
