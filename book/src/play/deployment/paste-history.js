// Decides which of the earlier pastes a new text adds to. They stay in memory, without passwords.

/** @import { Ask } from "./types.js" */
/** @import { Pasted } from "./paste.js" */
import { Refusal, readFiles } from "./paste.js";

/** An edited text that shares fewer of its lines with the latest paste counts as a paste of its own. */
const MIN_OVERLAP = 0.5;

const linesOf = (/** @type {string[]} */ files) => files.flatMap(file => file.split("\n")).filter(Boolean);

/** The share of the earlier text's lines that the later one still has. */
function overlap(/** @type {string[]} */ earlier, /** @type {string[]} */ later) {
    const before = linesOf(earlier);
    const after = new Set(linesOf(later));
    return before.filter(line => after.has(line)).length / Math.max(before.length, 1);
}

/** False for an error that no further text can overcome. */
export const isUsable = (/** @type {Pasted | Error} */ reading) => !(reading instanceof Error) || reading instanceof Refusal && reading.isIncomplete;

/**
 * Reads a text together with the earlier pastes, or alone if it contradicts them. A text that is only incomplete
 * becomes a paste too, and one with any other error does not.
 * @param {Ask} ask
 * @param {string[][]} pastes The files of each paste, the latest first.
 * @param {string[]} files From `clean`.
 * @param {boolean} isEdited The reader has changed the latest paste instead of replacing it.
 * @returns {Promise<{pastes: string[][], reading: Pasted | Error, hasForgotten: boolean}>}
 */
export async function addPaste(ask, pastes, files, isEdited) {
    // An earlier version of this text would bring back the lines that the reader has removed.
    const isVersion = (/** @type {string[]} */ paste, /** @type {number} */ index) => {
        if (overlap(paste, files) === 1) return true;
        return isEdited && index === 0 && Math.max(overlap(paste, files), overlap(files, paste)) >= MIN_OVERLAP;
    };
    const earlier = pastes.filter((paste, index) => !isVersion(paste, index));
    const readWith = (/** @type {string[][]} */ others) => readFiles(ask, files, others).catch((/** @type {Error} */ error) => error);

    const alone = await readWith([]);
    if (!isUsable(alone)) return { pastes: earlier, reading: alone, hasForgotten: false };
    const together = earlier.length ? await readWith(earlier) : alone;
    if (isUsable(together)) return { pastes: [files, ...earlier], reading: together, hasForgotten: false };
    if (together instanceof Refusal) return { pastes: [files], reading: alone, hasForgotten: true };
    // The engine has failed, which says nothing about the pastes.
    return { pastes: earlier, reading: together, hasForgotten: false };
}
