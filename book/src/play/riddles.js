// The riddles that a chapter's recorded forks allow, and a riddle as a part of an address.
//
//     #riddle=SALT.CHECK
//
// The check depends on the salt and on the missing promise. So the address names no promise, and one riddle has many addresses.

import { check } from "./address.js";
import { wholeRun } from "./fork.js";

export const START = "#riddle=";
/** With fewer choices, guessing is faster than thinking. */
const FEWEST_CHOICES = 3;

/**
 * The riddles `{missing, choices}` for promises that have their `recorded` fork. Each choice `{promise, run}` has the run of that promise's
 * experiment on the riddle's nodes. One wrong answer can disturb the experiment of a second promise. Then the second one is no choice, so
 * that exactly one experiment of a riddle goes wrong.
 */
export function riddles(promises) {
    const inCode = promises.filter(promise => !promise.habit);
    const all = inCode.map(missing => {
        const choices = inCode.map(promise => ({ promise, run: promise === missing ? wholeRun(missing.recorded) : promise.recorded.despite[missing.id] }));
        return { missing, choices: choices.filter(({ run }) => run) };
    });
    return all.filter(({ choices }) => choices.length >= FEWEST_CHOICES);
}

export function toAddress({ missing }, salt = Math.random().toString(36).slice(2, 8)) {
    return `${START}${salt}.${check(salt + missing.fork)}`;
}

/** The riddle that an address holds, if it is one of these. */
export function fromAddress(all, address) {
    const [salt] = address.slice(START.length).split(".");
    return all.find(riddle => toAddress(riddle, salt) === address);
}

/** The choices in an order that depends only on the address. */
export function shuffled(choices, address) {
    const key = ({ promise }) => parseInt(check(address + promise.id), 36);
    return [...choices].sort((one, other) => key(one) - key(other));
}
