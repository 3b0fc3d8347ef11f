// The messages, one below the other: a vertical line for each host, and an arrow for each message. The figure grows as time goes on.

import { fate } from "./delivery.js";
import { draw, make } from "./dom.js";
import { columns, fromEngine, t } from "./language.js";
import { clock } from "./story.js";

const NARROWEST = 88;
const ROW = 26;
const TIMES = 52;
const HEAD = 22;
/** At most so many messages are shown. To see earlier ones, the reader goes back in time. */
const MOST = 40;

export class SpaceTime {
    /** `show` is called when the reader opens the figure: it is drawn only then. */
    constructor(show) {
        this.figure = make("div", { class: "play-spacetime", role: "group", tabindex: 0, "aria-label": t("Messages, the latest at the bottom") });
        this.root = make("details", { ontoggle: show }, make("summary", {}, t("Who said what")), this.figure);
        new ResizeObserver(() => this.markOverflow()).observe(this.figure);
    }

    /** A phone has no room for all hosts. The theme gives a box that scrolls a shadow at its edge. */
    markOverflow() {
        this.figure.classList.toggle("scrolls", this.figure.scrollWidth > this.figure.clientWidth);
    }

    show(run, at) {
        if (!this.root.open) return;
        const messages = run.before(at, MOST).map(message => ({ ...message, outcome: fate(message, at) }));
        const last = messages.at(-1);
        const key = `${messages.map(message => message.outcome)} ${last?.at} ${last?.label}`;
        if (this.run === run && this.key === key) return;
        Object.assign(this, { run, key });
        const column = Math.max(NARROWEST, Math.floor((this.figure.clientWidth - TIMES) / run.names.length));
        const x = name => TIMES + column * (run.names.indexOf(name) + 0.5);
        const [width, height] = [TIMES + column * run.names.length, ROW * (messages.length + 0.5)];
        const names = run.names.map(name => draw("text", { x: x(name), y: 14, class: "name" }, name));
        const lines = run.names.map(name => draw("line", { x1: x(name), y1: 0, x2: x(name), y2: height, class: "play-link" }));
        const arrows = messages.map(({ at, from, to, label, outcome }, row) => {
            const y = ROW * (row + 1);
            const [one, other] = [x(from), x(to)];
            const way = Math.sign(other - one);
            const end = outcome === "received" ? other : (one + other) / 2;
            const head = {
                received: `M${end - 7 * way} ${y - 4}L${end} ${y}L${end - 7 * way} ${y + 4}`,
                lost: `M${end - 4} ${y - 4}l8 8m-8 0l8 -8`,
                delayed: `a3 3 0 0 0 ${6 * way} 0a3 3 0 0 0 ${-6 * way} 0`,
            }[outcome];
            return [
                draw("text", { x: TIMES - 6, y: y + 4, class: "time" }, clock(at)),
                draw("path", { d: `M${one} ${y}L${end} ${y}${head}`, class: `play-arrow ${outcome}` }),
                draw("text", { x: (one + other) / 2, y: y - 5 }, shortened(fromEngine(label), Math.abs(other - one))),
            ];
        });
        // The names stay in view while the rest is scrolled.
        this.figure.replaceChildren(draw("svg", { class: "names", width, height: HEAD }, names), draw("svg", { width, height }, lines, ...arrows));
        this.figure.scrollTop = this.figure.scrollHeight;
        this.markOverflow();
    }
}

/** The label, cut to fit between two lines. */
function shortened(label, width) {
    const room = Math.floor(width / 6.2);
    if (columns(label) <= room) return label;
    let start = label.slice(0, room - 1);
    while (start && columns(start) >= room) start = start.slice(0, -1);
    return `${start}…`;
}
