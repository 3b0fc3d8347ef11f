// Plays the failures of a deployment on a pool of engines.

/** @import { Ask, Deployment, Failure, Result, Run } from "./types.js" */
import { problem } from "./deployment.js";
import { failuresOf } from "./failures.js";
import { failedMasters } from "./obstacles.js";
import { NOTICEABLE, play } from "./runs.js";
import { equivalenceClasses } from "./symmetry.js";

const SEEDS = [1, 2, 3];

/**
 * Combines engines into one: a request goes to the next engine that is idle.
 * @param {Ask[]} engines
 * @param {AbortSignal} [signal] After it aborts, no further request reaches an engine.
 * @returns {Ask}
 */
export function pool(engines, signal) {
    const idle = [...engines];
    /** @type {((engine: Ask) => void)[]} */
    const waiting = [];
    return async request => {
        /** @type {Ask} */
        const engine = idle.pop() ?? await new Promise(resolve => waiting.push(resolve));
        try {
            signal?.throwIfAborted();
            return await engine(request);
        } finally {
            const next = waiting.shift();
            if (next) next(engine);
            else idle.push(engine);
        }
    };
}

/**
 * Sends each distinct request only once. Most changes leave many requests of the table as they were.
 * @param {Ask} ask
 * @param {Map<string, unknown>} [answers] The answers so far. It may be kept after a test was cancelled.
 * @returns {Ask}
 */
export function cached(ask, answers = new Map()) {
    return async request => {
        const key = JSON.stringify(request);
        if (!answers.has(key)) answers.set(key, await ask(request));
        return answers.get(key);
    };
}

/**
 * Plays a failure with all seeds. One seed is enough if no master fails, and the client notices nothing.
 * @type {(ask: Ask, failure: Failure, seeds?: number[]) => Promise<Run[]>}
 */
export async function playSeeds(ask, failure, seeds = SEEDS) {
    const playEach = (/** @type {number[]} */ some) => Promise.all(some.map(seed => play(ask, failure, { seed })));
    if (failedMasters(failure).length) return playEach(seeds);
    const [first] = await playEach(seeds.slice(0, 1));
    const isHarmless = first.recovered && !first.loss && first.downtime <= NOTICEABLE;
    return [first, ...isHarmless ? [] : await playEach(seeds.slice(1))];
}

/**
 * Plays the whole table. Rejects with a sentence for the reader if the deployment is invalid.
 * @param {Ask} ask
 * @param {Deployment} deployment
 * @param {(results: Result[], share: number) => void} [onProgress] Gets the results so far, and a number up to 1.
 * @returns {Promise<Result[]>}
 */
export async function playAll(ask, deployment, onProgress) {
    const why = problem(deployment);
    if (why) throw new Error(why);
    return playFailures(ask, failuresOf(deployment), onProgress);
}

/**
 * Plays one failure of each equivalence class.
 * @param {Ask} ask
 * @param {Failure[]} all Failures of one deployment.
 * @param {(results: Result[], share: number) => void} [onProgress]
 * @returns {Promise<Result[]>}
 */
export async function playFailures(ask, all, onProgress = () => {}) {
    /** @type {Result[]} */
    const results = all.map(failure => ({ failure, runs: [] }));
    const classes = equivalenceClasses(all);
    let done = 0;
    await Promise.all(classes.map(async failures => {
        const runs = await playSeeds(ask, failures[0]);
        for (const result of results.filter(({ failure }) => failures.includes(failure))) result.runs = runs;
        onProgress(results.filter(result => result.runs.length), ++done / classes.length);
    }));
    return results;
}
