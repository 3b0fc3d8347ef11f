// The messages that decide something: votes, FAIL and redirections. They take a millisecond or two, so the player stops the time for
// them, and the picture writes their words beside them.

import { list } from "./acts.js";
import { t } from "./language.js";

/** Messages of one kind that are sent within so many milliseconds travel together. */
export const TOGETHER = 10;

const REQUEST = { word: t("Vote for me" /* On a message in the picture. */), noun: t("a request for a vote") };
const VOTE = { word: t("My vote" /* On a message in the picture. */), noun: t("a vote") };

/** `label`, or its group, matches the part of a message that makes it new: a repetition is not highlighted. */
const KINDS = [
    { label: /^AUTH-REQ epoch \d+/, ...REQUEST },
    { label: /^AUTH-ACK epoch \d+/, ...VOTE },
    { label: /^SENTINEL is-master-down-by-addr \S+ \d+ \d+ [^*]/, ...REQUEST },
    // A sentinel answers every candidate, and names the one that has its vote.
    { label: /^\[:[01], ("[^*].*", :\d+)\]$/, ...VOTE, only: ({ label, to }) => label.includes(`"${to}"`) },
    { label: /^FAIL \S+/, word: "FAIL", noun: "`FAIL`", once: true },
    { label: /^-ASK/, word: "ASK", noun: "`ASK`", moment: "ask" },
    { label: /^RESTORE-ASKING/, word: t("a key" /* On a message in the picture. */), noun: t("the first key of the slot") },
    { label: /^-MOVED/, word: "MOVED", noun: "`MOVED`", moment: "moved" },
];

/** The highlights of a run, in order of time: `{at, word, text, messages}`. */
export function highlights({ messages, moments }) {
    const found = [];
    const seen = new Set();
    // Redirections matter only while a slot moves, and only then does the engine report them.
    const kinds = KINDS.filter(({ moment }) => !moment || moments.some(({ name }) => name === moment));
    for (const message of messages) {
        const { at, from, to, label } = message;
        const kind = kinds.find(kind => kind.label.test(label) && (kind.only?.(message) ?? true));
        if (!kind) continue;
        const key = `${from} ${to} ${label.match(kind.label).at(-1)}`;
        if (seen.has(key)) continue;
        seen.add(key);
        const group = found.findLast(group => group.kind === kind && at - group.at <= TOGETHER);
        if (!group) found.push({ at, kind, messages: [message] });
        else if (!kind.once || group.messages[0].from === from) group.messages.push(message);
    }
    return found.map(({ at, kind, messages }) => {
        const [from, to] = ["from", "to"].map(end => [...new Set(messages.map(message => message[end]))].sort());
        const values = { hosts: list(from), message: kind.noun, others: list(to) };
        const text = from.length > 1 ? t("{hosts} each send {message} to {others}.", values) : t("{hosts} sends {message} to {others}.", values);
        // A message that is also a moment already has its line in the log.
        return { at, word: kind.word, messages, text: kind.moment ? "" : text };
    });
}
