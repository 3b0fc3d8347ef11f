// The picture of a run: the hosts with their roles and opinions, the links between them, and messages on their way.

import { Backlog } from "./backlog.js";
import { Cuts } from "./cuts.js";
import { draw, make } from "./dom.js";
import { columns, t } from "./language.js";
import { Layout, path } from "./layout.js";
import { heldLocks } from "./locks.js";
import { Traffic } from "./traffic.js";
import { Writes, label } from "./writes.js";

/** Of the keys of a moving slot, at most so many are drawn. */
const MOST_KEYS = 10;

const ROLES = { master: t("master" /* A role. */), replica: t("replica" /* A role. */) };

/** How a client finds the node to write to. */
const CLIENTS = {
    fixed: t("fixed address" /* A client's kind, after its name in its box. */),
    sentinel: t("asks Sentinel" /* A client's kind, after its name in its box. */),
    cluster: t("refreshes" /* A client's kind, after its name in its box. */),
    "cluster-no-refresh": t("no refresh" /* A client's kind, after its name in its box. */),
};

/** How the picture writes one host's opinion of another: Redis's words for a suspicion and for an agreement. */
const OPINIONS = { sdown: "down?", pfail: "fail?", odown: "down", fail: "fail" };

export class Picture {
    /** `choose` is called with the name of a host that is clicked. A simple picture has no offsets and no failure flags. */
    constructor(choose, showsBacklog, isSimple) {
        this.isSimple = isSimple;
        this.showsBacklog = showsBacklog;
        // While time runs the boxes are drawn again and again, and a click on a box that is replaced under the finger would be lost.
        const onpointerup = ({ target }) => {
            const box = target.closest(".play-host");
            if (box) choose(box.dataset.host);
        };
        this.svg = draw("svg", { class: "play-picture", role: "img", onpointerup });
        this.legend = make("p", { class: "fork-legend", hidden: true });
    }

    /** Places the hosts of a run. */
    place(run, width) {
        this.layout = new Layout(run, width);
        this.svg.setAttribute("viewBox", `0 0 ${width} ${this.layout.high}`);
        this.svg.style.height = `${this.layout.high}px`;
        this.svg.classList.toggle("with-writes", Boolean(run.keys));
        this.legend.hidden = !run.keys;
        this.narrowest = Math.min(...run.hosts.filter(({ kind }) => kind === "node").map(({ name }) => this.layout.places.get(name).wide));
        this.links = draw("g");
        this.boxes = draw("g");
        this.crosses = draw("g", { "pointer-events": "none" });
        this.traffic = new Traffic(this.layout, (run, at) => this.cuts(run, at));
        this.knownCuts = new Map();
        this.svg.replaceChildren(this.links, this.boxes, this.crosses, this.traffic.root);
        this.shown = null;
        // Two hosts have a link if they have ever exchanged a message. A sentinel has its links from the start.
        const sentinels = run.hosts.filter(({ kind }) => kind === "sentinel");
        const servers = run.hosts.filter(({ kind }) => kind !== "client");
        this.pairs = new Set(sentinels.flatMap(one => servers.map(other => [one.name, other.name].sort().join(" "))));
        this.run = null;
    }

    /** Shows a moment. `chosen` is the host that the reader's next act is meant for. */
    show(run, at, chosen) {
        if (run !== this.run) {
            this.run = run;
            this.knownCuts.clear();
            this.backlog = this.showsBacklog && run.keys ? new Backlog(run) : null;
            run.pairs.forEach(pair => this.pairs.add(pair));
        }
        this.traffic.show(run, at);
        const broken = run.broken(at);
        const writes = run.keys && new Writes(run, at, this.narrowest - 12);
        const hosts = run.hosts.map(({ name, kind, client }) => {
            const host = { ...this.host(run, name, kind, at), note: CLIENTS[client] };
            if (!writes || kind !== "node") return host;
            const contents = { ...writes.of(name), ...this.backlog?.marks(name, writes) };
            // A killed node may have its writes on disk, so "0 writes" would mislead.
            const hasLabel = run.host(name, at).up || contents.lost.length;
            const [role, detail = ""] = host.lines;
            return { ...host, contents, lines: hasLabel ? [role, detail, label(contents, this.layout.places.get(name).wide - 8)] : host.lines };
        });
        const masters = run.names.map(name => run.host(name, at)?.of ?? run.target(name, at));
        const key = JSON.stringify([hosts, masters, [...broken], chosen, this.pairs.size, writes?.positions.size]);
        if (key === this.shown) return;
        this.shown = key;
        this.links.replaceChildren(...[...this.pairs].flatMap(pair => this.link(run, pair.split(" "), at, broken)));
        this.crosses.replaceChildren(...this.cuts(run, at).marks());
        this.boxes.replaceChildren(...hosts.map(host => this.box(host, host.name === chosen, writes)));
        if (writes) this.legend.replaceChildren(...writes.legend(Boolean(this.backlog)));
        this.svg.setAttribute("aria-label", hosts.map(host => [host.name, ...host.lines, ...host.note ? [host.note] : []].join(", ")).join("; "));
    }

    /** The cut links at a moment. They are placed only once for each state of the network. */
    cuts(run, at) {
        const change = run.lastLinkChange(at);
        if (!this.knownCuts.has(change)) this.knownCuts.set(change, new Cuts(this.layout, this.pairs, run.broken(at)));
        return this.knownCuts.get(change);
    }

    /** What stands in the box of a host, and how it looks. */
    host(run, name, kind, at) {
        const state = run.host(name, at) ?? {};
        if (kind === "client" && state.up !== false && !state.paused) {
            const lock = heldLocks(run, at).find(lock => lock.client === name);
            if (lock) {
                const left = t("{seconds} s left", { seconds: Math.ceil((lock.expires - at) / 1000) });
                return { name, classes: lock.holders > 1 ? "holder conflict" : "holder", lines: [t("holds the lock"), left] };
            }
            const typed = run.typedCommand(name, at);
            if (typed) return { name, classes: "client", lines: [typed.command, typed.reply] };
            const write = run.lastWrite(name, at);
            const outcome = { acknowledged: "OK", refused: t("refused"), unanswered: t("no answer" /* In the box of a host: at most 6 Chinese signs. */) };
            const told = write && write.answered !== null && write.answered <= at ? outcome[write.outcome] : "…";
            return { name, classes: "client", lines: write ? [`SET ${write.key}`, told] : [t("client" /* A role. */)] };
        }
        const flagged = this.isSimple ? [] : Object.entries(state.sees ?? {}).filter(([, opinion]) => OPINIONS[opinion]);
        // There is one line, and it must not count a suspicion as an agreement.
        const agreed = flagged.filter(([, opinion]) => ["odown", "fail"].includes(opinion));
        const opinions = agreed.length ? agreed : flagged;
        const opinion = opinions.length > 1
            ? `${opinions.length} ${OPINIONS[opinions[0][1]]}`
            : opinions.map(([other, opinion]) => `${other} ${OPINIONS[opinion]}`)[0];
        const classes = [kind, state.role, state.up === false && "dead", state.paused && "paused"].filter(Boolean).join(" ");
        if (state.up === false) return { name, classes, lines: [t("killed" /* In the box of a host: at most 6 Chinese signs. */)] };
        if (state.paused) return { name, classes, lines: [t("frozen" /* In the box of a host: at most 6 Chinese signs. */)] };
        if (kind === "sentinel") return { name, classes, lines: [t("sentinel" /* A role. */), opinion ?? ""] };
        if (state.serves === false && state.slots) return { name, classes: `${classes} refusing`, lines: ["CLUSTERDOWN", opinion ?? ""] };
        if (state.moving) {
            const { slot, importing, keys } = state.moving;
            const squares = run.keys ? "" : "▪".repeat(Math.min(keys, MOST_KEYS));
            const moves = importing ? t("slot {slot} arrives", { slot }) : t("slot {slot} leaves", { slot });
            return { name, classes, lines: [moves, `${keys === 1 ? t("1 key") : t("{keys} keys", { keys })} ${squares}`] };
        }
        const link = state.role === "replica" && state.link === "down" ? t("link down" /* In the box of a host: at most 6 Chinese signs. */) : null;
        const transfer = run.transfers?.findLast(transfer => transfer.replica === name && transfer.at <= at);
        const sync = transfer?.outcome === null ? t("full sync…" /* In the box of a host: at most 6 Chinese signs. */) : null;
        const has = state.slots ? t("slots {slots}", state) : this.isSimple || state.offset === undefined ? "" : t("offset {offset}", { offset: state.offset ?? 0 });
        const role = state.role === "replica" && state.of ? t("follows {host}", { host: state.of }) : ROLES[state.role] ?? "";
        return { name, classes, lines: [role, opinion ?? sync ?? link ?? has] };
    }

    box({ name, classes, lines, note, contents }, chosen, writes) {
        const { x, y, wide, high } = this.layout.places.get(name);
        const top = y - high / 2;
        const line = (text, row, extra) => fitted(text, wide - 8, { x, y: top + (contents ? 14 + row * 13 : 17 + row * 16), class: extra });
        return draw(
            "g",
            { class: `play-host ${classes}${chosen ? " chosen" : ""}`, "data-host": name },
            chosen ? draw("rect", { x: x - wide / 2 - 5, y: top - 5, width: wide + 10, height: high + 10, rx: 12, class: "ring" }) : null,
            draw("rect", { x: x - wide / 2, y: top, width: wide, height: high, rx: 8 }),
            line(note ? `${name} (${note})` : name, 0, "name"),
            lines.map((text, row) => line(text, row + 1, ["role", "detail", "writes"][row])),
            contents ? writes.squares(contents, x, top + 58) : null,
        );
    }

    link(run, [one, other], at, broken) {
        const route = this.layout.route(one, other);
        if (!route) return [];
        const ways = [broken.get(`${one} ${other}`), broken.get(`${other} ${one}`)];
        const cut = ways.filter(way => way === "cut").length;
        const follows = (low, high) => run.host(low, at)?.role === "replica" && run.host(low, at).of === high;
        const uses = (low, high) => follows(low, high) || run.target(low, at) === high;
        const data = uses(one, other) || uses(other, one);
        const monitors = (low, high) => run.host(low, at)?.role === "sentinel" && run.host(low, at).of === high;
        const isMonitored = monitors(one, other) || monitors(other, one);
        const classes = ["play-link", data && "data", isMonitored && "monitors", cut && "cut", !cut && ways.some(Boolean) && "slow"].filter(Boolean).join(" ");
        return [draw("path", { d: path(route), class: classes })];
    }
}

/** A text that fits into this width: with narrower letters if that is enough, and cut otherwise. */
function fitted(text, width, attributes) {
    const room = Math.floor(width / 4.8);
    const narrower = columns(text) * 6.3 > width ? { textLength: width, lengthAdjust: "spacingAndGlyphs" } : {};
    return draw("text", { ...attributes, ...narrower }, text.length <= room ? text : `${text.slice(0, room - 1)}…`);
}
