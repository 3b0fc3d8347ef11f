// A run as the engine computed it, and its state at any moment.

import { matches } from "./acts.js";
import { legs } from "./delivery.js";
import { TOGETHER, highlights } from "./highlights.js";

/** How many of `items` happened until `at`. They stand in order of time. */
function until(items, at) {
    let [low, high] = [0, items.length];
    while (low < high) {
        const middle = (low + high) >> 1;
        if (items[middle].at <= at) low = middle + 1;
        else high = middle;
    }
    return low;
}

/** A write without an answer after so many milliseconds counts as unanswered. */
const PATIENCE = 1000;

export class Run {
    /** `plan` is the plan that the engine was asked to play. A simple scene highlights no messages. */
    constructor(answer, plan, isSimple) {
        this.plan = plan;
        const { until: end, hosts, messages, states, links, writes, typed = [], keys, transfers, answers, moments } = answer;
        Object.assign(this, { end, hosts, messages, links, writes, typed, keys, transfers, answers, moments });
        this.highlights = isSimple ? [] : highlights(answer);
        // A highlighted message travels with its words, so it needs a dot only for a late arrival.
        const highlighted = new Set(this.highlights.flatMap(highlight => highlight.messages));
        this.legs = legs(messages).filter(leg => !leg.departs || !highlighted.has(leg.message));
        this.names = hosts.map(host => host.name);
        /** The states of each host, each with all its fields. */
        this.states = new Map(this.names.map(name => [name, []]));
        for (const state of states) {
            const known = this.states.get(state.host);
            known?.push({ ...known.at(-1), ...state });
        }
        /** The pairs of hosts that exchange messages: `"a b"`. */
        this.pairs = new Set(messages.map(({ from, to }) => from < to ? `${from} ${to}` : `${to} ${from}`));
    }

    /** The state of a host at a moment, or `null` for a client, which has none. */
    host(name, at) {
        const states = this.states.get(name);
        return states[until(states, at) - 1] ?? states[0] ?? null;
    }

    /** The links that are cut or slow: `"a b"` with `"cut"`, or with the milliseconds that a message takes. */
    broken(at) {
        const found = new Map();
        for (const { from, to, cut, ms } of this.links.slice(0, until(this.links, at))) {
            const pair = `${from} ${to}`;
            if (cut) found.set(pair, "cut");
            else if (ms) found.set(pair, ms);
            else found.delete(pair);
        }
        return found;
    }

    /** The last change to any link until a moment. */
    lastLinkChange(at) {
        return this.links[until(this.links, at) - 1];
    }

    /**
     * Counts the writes so far by their outcome. A lost write was acknowledged, so it counts as both. `offered` has the acts of the
     * scene's buttons, which the reader has not typed.
     */
    tally(at, offered = []) {
        const count = { acknowledged: 0, refused: 0, unanswered: 0, lost: 0, untracked: 0 };
        for (const write of this.writes) {
            if (write.at > at) break;
            if (write.answered !== null && write.answered <= at) count[write.outcome]++;
            else if (at - write.at > PATIENCE) count.unanswered++;
            if (write.lost !== null && write.lost <= at) count.lost++;
        }
        for (const write of this.typed.filter(write => write.answered <= at)) {
            count[write.outcome]++;
            if (write.lost !== null && write.lost <= at) count.lost++;
            const isOffered = offered.some(wanted => matches(this.plan.acts[write.act], wanted));
            if (write.untracked !== null && write.untracked <= at && !isOffered) count.untracked++;
        }
        return count;
    }

    /** The highlighted messages that are on their way at a moment, or have just arrived. */
    highlight(at) {
        const last = this.highlights[until(this.highlights, at) - 1];
        return last && at - last.at <= TOGETHER ? last : undefined;
    }

    /** The last write of a client that has begun. */
    lastWrite(client, at) {
        return this.writes.slice(0, until(this.writes, at)).findLast(write => write.client === client);
    }

    /** The command that the reader has sent through a client since its last write, if any, and the reply once it has arrived. */
    typedCommand(client, at) {
        const since = this.lastWrite(client, at)?.at ?? 0;
        const index = this.plan.acts.findLastIndex(act => act.do === "ask" && act.host === client && act.at > since && act.at <= at);
        return index < 0 ? null : { command: this.plan.acts[index].command, reply: this.reply(index, at) };
    }

    /** The reply to the act with this index, or an ellipsis until it arrives. */
    reply(index, at) {
        return this.answers.find(answer => answer.act === index && answer.at <= at)?.text ?? "…";
    }

    /** The node that a client writes to. Until a redirected write is answered, that need not be the node that will answer. */
    target(client, at) {
        const write = this.lastWrite(client, at);
        if (!(write?.answered > at)) return write?.node;
        const since = this.messages.slice(until(this.messages, write.at - 1), until(this.messages, at));
        return since.findLast(({ from, label }) => from === client && label.startsWith("SET "))?.to;
    }

    /** The last messages until a moment, `most` of them, without keepalives. */
    before(at, most) {
        const found = [];
        for (let place = until(this.messages, at) - 1; place >= 0 && found.length < most; place--) {
            if (!this.messages[place].quiet) found.push(this.messages[place]);
        }
        return found.reverse();
    }

    /** The legs of messages that begin after one moment and until another one. */
    between(one, other) {
        return this.legs.slice(until(this.legs, one), until(this.legs, other));
    }
}
