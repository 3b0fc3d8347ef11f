// A server joins a hash ring. The engine computes every position and owner; this module only draws them.

import { draw, make } from "./dom.js";
import { sentences, t, tParts } from "./language.js";

/**
 * Where one scheme puts the keys. A position is a fraction of the circle, and a server is an index.
 * @typedef {object} Placement
 * @property {{ name: string, at: number, before: number, after: number }[]} keys
 * @property {{ at: number, server: number }[]} points In ascending order, including those of the new server.
 */

const CENTRE = { x: 180, y: 172 };
/** The radii of the circle, of the row of points outside it, and of the row of keys inside it. */
const RADIUS = 127;
const POINT_RADIUS = 158;
const KEY_RADIUS = 96;
/** The width of a numbered marker, and the smallest distance between the centres of two. */
const MARKER = 17;
const MARKER_SPACING = 24;
const LAYOUT_ROUNDS = 50;

/** @type {Record<string, { name: string, range: string, rule: string }>} */
const SCHEMES = {
    ring: {
        name: t("ring"),
        range: t("hashes"),
        rule: t("A key belongs to the next point clockwise."),
    },
    modulo: {
        name: t("modulo"),
        range: t("hashes"),
        rule: t("A key belongs to the server that its hash modulo the number of servers selects. Its position does not matter."),
    },
    slots: {
        name: t("slots"),
        range: t("slots"),
        rule: t("Each square marks the end of a server's slot range. The new server gets single slots from every range."),
    },
};

export class Ring {
    /** @param {() => void} onchange */
    constructor(onchange) {
        const options = Object.entries(SCHEMES).map(([value, { name }]) => make("option", { value }, name));
        this.scheme = make("select", { onchange }, options);
        this.count = make("input", { type: "range", min: 2, max: 6, value: 4, oninput: onchange });
        this.servers = make("output", {});
        this.controls = [
            make("label", {}, tParts("Place keys by {choice}", { choice: this.scheme })),
            make("label", {}, tParts("Servers before {slider}", { slider: this.count }), " ", this.servers),
        ];
        this.drawing = draw("svg", { class: "diagram", viewBox: "0 0 360 392", role: "img" });
        this.summary = make("p", { class: "play-tally", "aria-live": "polite" });
        this.picture = make("div", {}, this.drawing, this.summary);
    }

    wanted() {
        return { count: Number(this.count.value) };
    }

    /**
     * @param {Record<string, Placement>} placements By the name of the scheme.
     * @param {boolean} hasJoined
     */
    show(placements, hasJoined) {
        const { count } = this.wanted();
        const { keys, points } = placements[this.scheme.value];
        const { range, rule } = SCHEMES[this.scheme.value];
        const shownKeys = hasJoined ? keys : keys.map(key => ({ ...key, after: key.before }));
        const shownPoints = points.filter(point => hasJoined || point.server < count);
        const [ring, modulo, slots] = ["ring", "modulo", "slots"].map(name => moved(placements[name].keys).length);
        const counts = t("When server {server} joins, {ring} of {keys} keys move with the ring, {modulo} with modulo, and {slots} with slots.",
            { server: count + 1, keys: keys.length, ring, modulo, slots });
        const moves = moved(shownKeys).map(({ name, before, after }) =>
            t("{name} moves from server {from} to server {to}.", { name, from: before + 1, to: after + 1 }));

        this.servers.textContent = String(count);
        this.summary.textContent = sentences(rule, hasJoined && counts);
        this.drawing.replaceChildren(
            draw("title", {}, t("Keys and servers on a circle")),
            draw("desc", {}, sentences(rule, ...moves)),
            ...circle(range),
            ...drawPoints(shownPoints, count),
            ...drawKeys(shownKeys),
            ...legend(),
        );
    }
}

/** @param {Placement["keys"]} keys */
function moved(keys) {
    return keys.filter(key => key.before !== key.after);
}

/**
 * The coordinates of a position. Zero is at the top, and positions grow clockwise.
 * @param {number} at
 * @param {number} radius
 */
function polar(at, radius) {
    const angle = 2 * Math.PI * at;
    const [x, y] = [CENTRE.x + radius * Math.sin(angle), CENTRE.y - radius * Math.cos(angle)];
    return { x: Math.round(x), y: Math.round(y) };
}

/**
 * The path data of a clockwise arc.
 * @param {number} from
 * @param {number} to
 * @param {number} radius
 */
function arc(from, to, radius) {
    const [start, end] = [polar(from, radius), polar(to, radius)];
    const isLarge = (to - from + 1) % 1 > 0.5;
    return `M${start.x} ${start.y} A${radius} ${radius} 0 ${Number(isLarge)} 1 ${end.x} ${end.y}`;
}

/**
 * Lays out one marker for each item, in a row along the circle. Markers that would overlap move apart, and keep their order.
 * Returns the centre of each marker, and a line from there to the item's position.
 * @param {{ at: number }[]} items In ascending order.
 * @param {number} radius The radius of the row.
 */
function layOut(items, radius) {
    const minGap = MARKER_SPACING / (2 * Math.PI * radius);
    const positions = items.map(item => item.at);
    for (let round = 0; round < LAYOUT_ROUNDS; round++) {
        for (const index of positions.keys()) {
            const next = (index + 1) % positions.length;
            const gap = positions[next] - positions[index] + (next === 0 ? 1 : 0);
            const shift = Math.max(0, minGap - gap) / 2;
            positions[index] -= shift;
            positions[next] += shift;
        }
    }
    return items.map(({ at }, index) => {
        const [start, centre] = [polar(at, RADIUS), polar(positions[index], radius)];
        return { ...centre, line: draw("path", { class: "thin", d: `M${start.x} ${start.y} L${centre.x} ${centre.y}` }) };
    });
}

/**
 * A square for a server's point, or a circle for a key. A new point and a moved key have a thick outline.
 * @param {"point" | "key"} kind
 * @param {{ x: number, y: number }} centre
 * @param {boolean} isChanged
 */
function marker(kind, { x, y }, isChanged) {
    const style = isChanged ? "solid accent" : "solid";
    return kind === "key"
        ? draw("circle", { class: style, cx: x, cy: y, r: MARKER / 2 })
        : draw("rect", { class: style, x: x - MARKER / 2, y: y - MARKER / 2, width: MARKER, height: MARKER });
}

/**
 * @param {{ x: number, y: number }} centre
 * @param {number} server
 */
function serverNumber({ x, y }, server) {
    return draw("text", { class: "note", x, y: y + 4 }, String(server + 1));
}

/**
 * The circle, with a tick at zero and an arrow for the direction.
 * @param {string} label
 */
function circle(label) {
    const tip = polar(0.25, 34);
    return [
        draw("circle", { class: "plain", cx: CENTRE.x, cy: CENTRE.y, r: RADIUS }),
        draw("path", { class: "thin", d: `M${CENTRE.x} ${CENTRE.y - 30} v-8 ${arc(0, 0.25, 34)} m-4 -6 L${tip.x} ${tip.y} l3 -7` }),
        draw("text", { class: "note", x: CENTRE.x - 8, y: CENTRE.y - 30 }, "0"),
        draw("text", { class: "note", x: CENTRE.x, y: CENTRE.y + 4 }, label),
    ];
}

/**
 * The points, and the arcs that the new server takes over.
 * @param {Placement["points"]} points
 * @param {number} newServer
 */
function drawPoints(points, newServer) {
    const centres = layOut(points, POINT_RADIUS);
    const arcs = points.flatMap(({ at, server }, index) => {
        const previous = points[(index || points.length) - 1];
        return server === newServer ? [draw("path", { class: "accent arc", d: arc(previous.at, at, RADIUS) })] : [];
    });
    const markers = points.flatMap(({ server }, index) =>
        [marker("point", centres[index], server === newServer), serverNumber(centres[index], server)]);
    return [...arcs, ...centres.map(centre => centre.line), ...markers];
}

/** @param {Placement["keys"]} keys */
function drawKeys(keys) {
    const sorted = [...keys].sort((one, other) => one.at - other.at);
    const centres = layOut(sorted, KEY_RADIUS);
    const markers = sorted.flatMap(({ before, after }, index) =>
        [marker("key", centres[index], before !== after), serverNumber(centres[index], after)]);
    return [...centres.map(centre => centre.line), ...markers];
}

function legend() {
    /** @type {["point" | "key", boolean, number, number, string][]} */
    const entries = [
        ["point", false, 12, 358, t("point of a server")],
        ["point", true, 192, 358, t("point of the new server")],
        ["key", false, 12, 381, t("key, with its server")],
        ["key", true, 192, 381, t("key that has moved")],
    ];
    return entries.flatMap(([kind, isChanged, x, y, label]) =>
        [marker(kind, { x, y }, isChanged), draw("text", { class: "start note", x: x + 15, y: y + 4 }, label)]);
}
