// The riddles that a chapter's recorded forks allow, and a riddle as a part of an address.
//
//     #riddle=SALT.CHECK
//
// The check depends on the salt and on the missing promise. So the address names no promise, and one riddle has many addresses.

import { check } from "./address.js";
import { wholeRun } from "./fork.js";
import { CHAPTERS } from "./tickets.js";

export const START = "#riddle=";
/** With fewer experiments, the hints cannot tell the promises apart. */
const FEWEST_EXPERIMENTS = 3;

/**
 * The riddles `{missing, chapter, ticket, choices}` for promises that have their `recorded` experiment. Each
 * choice `{promise, run}` has the run of that promise's experiment on the riddle's nodes. If the missing
 * promise disturbs that experiment, the choice has no run. So exactly one run of a riddle goes wrong.
 */
export function riddles(promises) {
    const inCode = promises.filter(promise => !promise.habit);
    const all = inCode.map(missing => {
        const choices = inCode.map(promise => ({ promise, run: promise === missing ? wholeRun(missing.recorded) : promise.recorded.despite[missing.id] }));
        return { missing, choices };
    });
    return all.filter(({ choices }) => choices.filter(({ run }) => run).length >= FEWEST_EXPERIMENTS).map(withTicket);
}

function withTicket(riddle) {
    const { id, fork } = riddle.missing;
    const chapter = CHAPTERS[fork.split("-")[0]];
    const ticket = chapter?.tickets.find(({ promises }) => promises.includes(id));
    if (!ticket) throw new Error(`tickets.js has no ticket for ${fork}`);
    return { ...riddle, chapter, ticket };
}

export function toAddress({ missing }, salt = Math.random().toString(36).slice(2, 8)) {
    return `${START}${salt}.${check(salt + missing.fork)}`;
}

/** The riddle that an address holds, if it is one of these. */
export function fromAddress(all, address) {
    const [salt] = address.slice(START.length).split(".");
    return all.find(riddle => toAddress(riddle, salt) === address);
}

/** The choices that have a run, in an order that depends only on the address. Those that fit the ticket come first. */
export function hintOrder({ ticket, choices }, address) {
    const fits = ({ promise }) => ticket.promises.includes(promise.id);
    const key = ({ promise }) => parseInt(check(address + promise.id), 36);
    return choices.filter(({ run }) => run).sort((one, other) => fits(other) - fits(one) || key(one) - key(other));
}
