// The writes inside the nodes of a scene: a square for each, as in `fork.js`, and a label that names them.
//
// A write has the same position in every node, so a write that a node lacks leaves a gap.

import { draw, make, withCode } from "./dom.js";
import { columns, t } from "./language.js";

/**
 * @typedef {{at: number, host: string, added: string[], removed: string[]}} KeyChange
 * @typedef {{keys: KeyChange[], writes: {key: string, lost: number | null}[]}} Run
 * @typedef {{kept: string[], lost: string[]}} Contents The keys that a node has, and the lost writes that it once had.
 */

/** The height of a node's squares, and the most rows that are legible in it. */
const HEIGHT = 21;
const MAX_ROWS = 3;
/** The least width of a character in a label. */
const CHAR_WIDTH = 5;

/** The writes of a run at one moment. */
export class Writes {
    /**
     * @param {Run} run
     * @param {number} at
     * @param {number} width The space for the squares in the narrowest node.
     */
    constructor(run, at, width) {
        this.lostAt = new Map(run.writes.map(({ key, lost }) => [key, lost ?? Infinity]));
        this.at = at;
        /** @type {Map<string, number>} The position of each key, in the order in which the keys first reached a node. */
        this.positions = new Map();
        /** @type {Map<string, Map<string, boolean>>} Each key that a host has had, and whether it still has it. */
        this.hosts = new Map();
        // A scene may begin with filler data, which only makes its snapshots large.
        const filler = new Set(run.keys.flatMap(change => change.at ? [] : change.added).filter(key => !this.lostAt.has(key)));
        for (const { host, added, removed } of run.keys.filter(change => change.at <= at)) {
            const keys = this.hosts.get(host) ?? new Map();
            this.hosts.set(host, keys);
            for (const key of removed) keys.set(key, false);
            for (const key of added.filter(key => !filler.has(key))) {
                keys.set(key, true);
                if (!this.positions.has(key)) this.positions.set(key, this.positions.size);
            }
        }
        this.grid = grid(this.positions.size, width);
    }

    /**
     * @param {string} host
     * @returns {Contents}
     */
    of(host) {
        const keys = [...this.hosts.get(host) ?? []];
        return {
            kept: keys.filter(([, has]) => has).map(([key]) => key),
            lost: keys.filter(([key, has]) => !has && (this.lostAt.get(key) ?? Infinity) <= this.at).map(([key]) => key),
        };
    }

    /**
     * Draws a node's squares. A square for several writes is filled as far as the node has them, and marked if any is lost.
     * @param {Record<string, string[]>} contents The keys of each kind: its `Contents`, and any marks of the backlog.
     * @param {number} center
     * @param {number} top
     */
    squares(contents, center, top) {
        const { pitch, perRow, perSquare } = this.grid;
        const size = Math.round(pitch * 0.8);
        const left = Math.round(center - perRow * pitch / 2);
        return Object.entries(contents).map(([kind, keys]) => {
            const counts = new Map();
            for (const key of keys) {
                const index = Math.floor((this.positions.get(key) ?? 0) / perSquare);
                counts.set(index, (counts.get(index) ?? 0) + 1);
            }
            const shapes = [...counts].map(([index, count]) => {
                const [x, y] = [left + index % perRow * pitch, Math.round(top) + Math.floor(index / perRow) * pitch];
                if (kind === "trimmed") return `M${x} ${y}l${size} ${size}m0 ${-size}l${-size} ${size}`;
                if (kind === "lost" || kind === "missing") return `M${x + 0.5} ${y + 0.5}v${size - 1}h${size - 1}v${1 - size}z`;
                // The backlog holds the last of a square's writes.
                const skipped = kind === "backlog" ? Math.min(perSquare, this.positions.size - index * perSquare) - count : 0;
                return `M${x + size * skipped / perSquare} ${y}v${size}h${size * count / perSquare}v${-size}z`;
            });
            return draw("path", { class: kind, d: shapes.join("") });
        });
    }

    /** @param {boolean} showsBacklog */
    legend(showsBacklog) {
        const count = this.grid.perSquare;
        /** @type {(kind: string, words: string) => Element} */
        const sample = (kind, words) => make("span", {}, make("i", { class: kind }), " ", withCode(words));
        // Until a write is lost, its sample would give the answer away.
        const hasLost = [...this.lostAt.values()].some(at => at <= this.at);
        return [
            sample("kept", count === 1 ? t("a write in memory") : t("{count} writes in memory", { count })),
            ...showsBacklog ? [
                sample("backlog", t("also in the backlog")),
                sample("missing", t("missed, still in the backlog")),
                sample("trimmed", t("missed, no longer in the backlog")),
            ] : [],
            ...hasLost ? [sample("lost", t("answered with `OK`, and lost"))] : [],
        ];
    }
}

/**
 * The largest squares with which `count` writes fit. If even the smallest do not, each stands for 2, 4, 8, … writes.
 * @param {number} count
 * @param {number} width
 */
function grid(count, width) {
    for (let rows = 2, perSquare = 1; ;) {
        const pitch = Math.floor(HEIGHT / rows);
        const perRow = Math.max(1, Math.floor(width / pitch));
        if (count <= rows * perRow * perSquare) return { pitch, perRow, perSquare };
        if (rows < MAX_ROWS) rows++;
        else perSquare *= 2;
    }
}

/**
 * Names a node's writes, such as "order:1–5, 41 · lost order:6–40". Where that is too wide, it shortens or counts them.
 * @param {Contents} contents
 * @param {number} width
 */
export function label({ kept, lost }, width) {
    const count = kept.length === 1 ? t("1 write") : t("{count} writes", { count: kept.length });
    const named = kept.length ? ranges(kept) : count;
    const lostNames = t("lost {keys}", { keys: ranges(lost) });
    // Without the `#`, a key's number would look like a count.
    const lostNumbers = t("lost {keys}", { keys: ranges(lost, kept.length ? split(kept[0]).prefix : "").replace(/^\d/, "#$&") });
    const lostCount = t("{count} lost", { count: lost.length });
    const withLost = [`${named} · ${lostNames}`, `${named} · ${lostNumbers}`, `${count} · ${lostNames}`, `${count} · ${lostCount}`, lostCount];
    const choices = lost.length ? withLost : [named, count];
    return choices.find(text => columns(text) * CHAR_WIDTH <= width) ?? choices[choices.length - 1];
}

/**
 * Lists keys, with a range for consecutive numbers. A prefix is not repeated.
 * @param {string[]} keys
 * @param {string} known The prefix that the reader has just seen.
 */
function ranges(keys, known = "") {
    /** @type {{prefix: string, first: number, last: number}[]} */
    const found = [];
    for (const { prefix, number } of keys.map(split).sort((one, other) => one.number - other.number)) {
        const range = found.at(-1);
        if (range?.first && range.prefix === prefix && range.last + 1 === number) range.last = number;
        else found.push({ prefix, first: number, last: number });
    }
    return found.map(({ prefix, first, last }, index) => {
        const isKnown = first && prefix === (found[index - 1]?.prefix ?? known);
        return `${isKnown ? "" : prefix}${first || ""}${last > first ? `–${last}` : ""}`;
    }).join(", ");
}

/**
 * Splits "order:17" into its parts. A key without a number gets 0.
 * @param {string} key
 */
function split(key) {
    const prefix = key.replace(/[1-9]\d{0,8}$/, "");
    return { prefix, number: Number(key.slice(prefix.length)) };
}
