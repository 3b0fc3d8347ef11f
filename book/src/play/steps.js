// The steps that a scene's author offers, compared with what the reader has done.

import { matches } from "./acts.js";
import { t } from "./language.js";
import { is } from "./story.js";

/** A scene without steps has one button. */
const START = [{ label: t("Start" /* A button. */), acts: [] }];

/** The next step that the reader has not done yet, with the time at which it is `due`. */
export function pendingStep({ block, started, plan, run, at }) {
    const steps = block.steps?.length ? block.steps : START;
    if (!started) return { ...steps[0], due: 0 };
    const acts = plan.acts.filter(act => act.at <= at);
    let last = 0;
    const next = steps.find(step => {
        const found = step.acts.map(wanted => acts.findIndex(act => matches(act, wanted)));
        if (found.includes(-1)) return true;
        last = acts.splice(0, Math.max(-1, ...found) + 1).at(-1)?.at ?? last;
        return false;
    });
    if (!next) return null;
    // After going back in time, the reader watches the step happen again.
    if (plan.acts.some(act => act.at > at && matches(act, next.acts[0]))) return null;
    const when = next.when ? run.moments.find(moment => is(moment, next.when))?.at ?? Infinity : 0;
    return { ...next, due: Math.max(last, when) + next.delay };
}

/** The pending step, if its time has come. */
export function nextStep(player) {
    const step = pendingStep(player);
    return step?.due <= player.at ? step : null;
}

/** True if the run has gone past a step with a fixed delay, on which the scene's words and its answer depend. */
export function isLate(step, player) {
    return !step.when && step.delay > 0 && player.at > step.due && !hasDeviated(player);
}

/** True if the reader has caused a fault that is none of the steps. */
export function hasDeviated({ block, plan }) {
    const offered = block.steps.flatMap(step => step.acts);
    return plan.acts.some(act => act.at > 0 && !["ask", "write"].includes(act.do) && !offered.some(wanted => matches(act, wanted)));
}
