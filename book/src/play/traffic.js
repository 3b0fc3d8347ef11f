// The messages in the picture: a dot for each, and for a highlighted one also its way and its words.

import { draw } from "./dom.js";
import { columns, t } from "./language.js";
import { along, path } from "./layout.js";

/** A real message takes a millisecond or two. The drawn one takes this long, at any speed, so that a reader sees it. */
const FLIGHT = 500;
const SLOW_FLIGHT = 900;
const MOST_DOTS = 40;
const LABEL_HIGH = 18;
/** Where on its way a highlighted message may come to rest, the best place first. */
const RESTS = [0.6, 0.5, 0.4, 0.7, 0.3, 0.8, 0.2, 0.9, 0.1];

export const isStill = matchMedia("(prefers-reduced-motion: reduce)");

export class Traffic {
    constructor(layout) {
        this.layout = layout;
        [this.dots, this.ways, this.labels] = [0, 1, 2].map(() => draw("g"));
        this.root = draw("g", { class: "play-traffic" }, this.dots, this.ways, this.labels);
    }

    /** Sends a dot on its way for each of these messages. */
    fly(messages) {
        for (const { from, to, quiet, lost } of messages) {
            if (isStill.matches || this.dots.childElementCount >= MOST_DOTS) return;
            const route = this.layout.route(from, to);
            if (!route) continue;
            const dot = this.dots.appendChild(draw("circle", { r: quiet ? 2.5 : 4.5, class: quiet ? "play-dot quiet" : "play-dot" }));
            const end = lost ? 0.5 : 1;
            move(dot, route, end, FLIGHT * end).onfinish = () => dot.remove();
        }
    }

    /** Removes the dots, after the reader has jumped to another moment. */
    land() {
        this.dots.replaceChildren();
    }

    /** Shows the messages of a highlight, or none. They stop on their way, where their words can be read. */
    highlight({ at, word, messages = [] } = {}) {
        const key = `${at} ${word} ${messages.length}`;
        if (key === this.shown) return;
        this.shown = key;
        this.ways.replaceChildren();
        this.labels.replaceChildren();
        const taken = [...this.layout.places.values()];
        for (const { from, to, lost } of messages) {
            const route = this.layout.route(from, to);
            if (!route) continue;
            const text = lost ? t("{message} (lost)", { message: word }) : word;
            const wide = 32 + 6 * columns(text);
            const boxes = RESTS.map(rest => ({ ...along(route, rest), rest, wide, high: LABEL_HIGH }));
            const covered = box => taken.reduce((sum, other) => sum + overlap(box, other), 0);
            const box = boxes.reduce((best, box) => covered(box) < covered(best) ? box : best);
            taken.push(box);
            const label = draw(
                "g",
                { class: "play-message" },
                draw("rect", { x: -wide / 2, y: -LABEL_HIGH / 2, width: wide, height: LABEL_HIGH, rx: LABEL_HIGH / 2 }),
                draw("circle", { cx: 9 - wide / 2, r: 4.5, class: "play-dot" }),
                draw("text", { x: 6, y: 4 }, text),
            );
            this.ways.append(draw("path", { d: path(route) + (lost ? "" : arrowhead(route)), class: lost ? "play-arrow lost" : "play-arrow" }));
            move(this.labels.appendChild(label), route, box.rest, isStill.matches ? 0 : SLOW_FLIGHT);
        }
    }
}

/** Moves an element along a route until the part `end` of it, and leaves it there. */
function move(element, route, end, duration) {
    const points = Array.from({ length: 16 }, (_, index) => along(route, end * index / 15));
    return element.animate(points.map(({ x, y }) => ({ transform: `translate(${x}px, ${y}px)` })), { duration, fill: "forwards" });
}

/** The area that two boxes share. */
function overlap(a, b) {
    return Math.max(0, (a.wide + b.wide) / 2 - Math.abs(a.x - b.x)) * Math.max(0, (a.high + b.high) / 2 - Math.abs(a.y - b.y));
}

function arrowhead(route) {
    const [before, tip] = route.slice(-2);
    const angle = Math.atan2(before.y - tip.y, before.x - tip.x);
    const wing = turn => ({ x: tip.x + 10 * Math.cos(angle + turn), y: tip.y + 10 * Math.sin(angle + turn) });
    return path([wing(-0.45), tip, wing(0.45)]);
}
