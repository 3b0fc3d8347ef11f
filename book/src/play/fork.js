// Draws recorded runs: a fork, whose two runs are one line until they diverge, or a single run.

import { list } from "./acts.js";
import { button, make, withCode } from "./dom.js";
import { sentences, t } from "./language.js";
import { clock } from "./story.js";

const WRITES = {
    k: { name: "kept", words: t("answered with `OK`" /* What became of a write. */) },
    l: { name: "lost", words: t("answered with `OK`, and lost") },
    r: { name: "refused", words: t("refused" /* What became of a write. */) },
    u: { name: "unanswered", words: t("not answered" /* What became of a write. */) },
};

/** Both runs. Their parts appear one after the other: `--turn` says when, from 0 to 1. */
export function drawFork({ shared, question, with: kept, without }) {
    const isTimed = hasTimes([...shared, ...kept.lines, ...without.lines]);
    const turns = shared.length + 2 + Math.max(kept.lines.length, without.lines.length);
    const turn = place => `--turn:${place / turns}`;
    const lines = (all, first) => all.map((one, place) => line(one, isTimed, turn(first + place)));
    const side = (run, name, title) => make(
        "div",
        { class: `fork-side ${name}` },
        make("p", { class: "fork-title", style: turn(shared.length + 1) }, withCode(title)),
        make("div", {}, lines(run.lines, shared.length + 2)),
        outcome(run),
    );
    return make(
        "div",
        { class: "fork" },
        make("div", { class: "fork-line" }, roles(without), lines(shared, 0)),
        make("p", { class: "fork-question", style: turn(shared.length) }, withCode(question)),
        side(kept, "with", t("With the promise: {answer}", kept)),
        side(without, "without", t("Without it: {answer}" /* Without the promise. */, without)),
        legend(kept.writes + without.writes),
    );
}

/** The run without the promise, from its beginning. */
export function wholeRun({ shared, without }) {
    return { ...without, lines: [...shared, ...without.lines] };
}

/** One run, with no sign of whether it is a good one. */
export function drawRun(run) {
    const lines = run.lines.map(one => line(one, hasTimes(run.lines)));
    return make("div", {}, make("div", { class: "fork-line" }, roles(run), lines, outcome(run)), legend(run.writes));
}

/** Introduces the master and its replicas, because their names do not tell which is which. */
function roles({ request }) {
    const hosts = request?.scene.hosts.map(text => text.split(": ")) ?? [];
    const named = wanted => hosts.filter(([, role]) => role === wanted).map(([name]) => name);
    const [master] = named("master");
    if (!master) return null;
    const replicas = named(`replica of ${master}`);
    const values = { master, replicas: list(replicas) };
    return make("p", {}, replicas.length > 1
        ? t("At the start, {master} is the master, and {replicas} are its replicas.", values)
        : t("At the start, {master} is the master, and {replicas} is its replica.", values));
}

/** An experiment without a network may take no time. */
const hasTimes = lines => lines.some(({ at }) => at >= 100);

function line({ at, text, action }, isTimed, style = null) {
    return make("p", { class: action ? "act" : null, style }, isTimed ? [make("span", { class: "at" }, clock(at)), " "] : null, withCode(text));
}

function outcome({ outcome, writes }) {
    const squares = [...writes].map((letter, place) => make("i", { class: WRITES[letter].name, style: `--turn:${place / writes.length}` }));
    const counts = Object.fromEntries(Object.entries(WRITES).map(([letter, { name }]) => [name, writes.split(letter).length - 1]));
    const label = t("Writes: {kept} kept, {lost} lost, {refused} refused, {unanswered} unanswered", counts);
    const picture = writes && make("div", { class: "fork-writes", role: "img", "aria-label": label }, squares);
    return make("div", {}, make("p", { class: "fork-outcome" }, withCode(outcome)), picture);
}

function legend(writes) {
    const kinds = Object.entries(WRITES).filter(([letter]) => writes.includes(letter));
    const samples = kinds.map(([, { name, words }]) => make("span", {}, make("i", { class: name }), " ", withCode(words)));
    return writes && make("p", { class: "fork-legend" }, t("Each square is a write:"), samples);
}

/** A button that opens the nodes of a recorded run below itself. Only then are the player and the engine loaded. */
export function playButton(label, { request, lines = [] }, about) {
    if (!request) return [];
    const holder = make("div", { class: "fork-player" });
    const open = button(label, async () => {
        open.hidden = true;
        const status = make("p", { role: "status" }, t("The nodes are starting…"));
        holder.replaceChildren(status);
        try {
            const { RequestPlayer } = await import("./request.js");
            holder.player = new RequestPlayer(holder, request, lines, about);
            await holder.player.open();
            status.remove();
        } catch (error) {
            status.textContent = sentences(t("The nodes did not start."), error.message);
            open.hidden = false;
        }
    }, "fork-play");
    return [open, holder];
}
