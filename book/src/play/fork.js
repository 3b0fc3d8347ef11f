// Draws recorded runs: a fork, whose two runs are one line until they diverge, or a single run.

import { button, make, withCode } from "./dom.js";
import { clock } from "./story.js";

const WRITES = {
    k: { name: "kept", words: "answered with `OK`" },
    l: { name: "lost", words: "answered with `OK`, and lost" },
    r: { name: "refused", words: "refused" },
    u: { name: "unanswered", words: "not answered" },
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
        make("p", { class: "fork-title", style: turn(shared.length + 1) }, withCode(`${title}: ${run.answer}`)),
        make("div", {}, lines(run.lines, shared.length + 2)),
        outcome(run),
    );
    return make(
        "div",
        { class: "fork" },
        make("div", { class: "fork-line" }, lines(shared, 0)),
        make("p", { class: "fork-question", style: turn(shared.length) }, withCode(question)),
        side(kept, "with", "With the promise"),
        side(without, "without", "Without it"),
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
    return make("div", {}, make("div", { class: "fork-line" }, lines, outcome(run)), legend(run.writes));
}

/** An experiment without a network may take no time. */
const hasTimes = lines => lines.some(({ at }) => at >= 100);

function line({ at, text, action }, isTimed, style = null) {
    return make("p", { class: action ? "act" : null, style }, isTimed ? [make("span", { class: "at" }, clock(at)), " "] : null, withCode(text));
}

function outcome({ outcome, writes }) {
    const squares = [...writes].map((letter, place) => make("i", { class: WRITES[letter].name, style: `--turn:${place / writes.length}` }));
    const counts = kinds(writes).map(([letter, { name }]) => `${writes.split(letter).length - 1} ${name}`);
    const picture = writes && make("div", { class: "fork-writes", role: "img", "aria-label": `Writes: ${counts.join(", ")}` }, squares);
    return make("div", {}, make("p", { class: "fork-outcome" }, withCode(outcome)), picture);
}

const kinds = writes => Object.entries(WRITES).filter(([letter]) => writes.includes(letter));

function legend(writes) {
    const samples = kinds(writes).map(([, { name, words }]) => make("span", {}, make("i", { class: name }), " ", withCode(words)));
    return writes && make("p", { class: "fork-legend" }, "Each square is a write:", samples);
}

/** A button that opens the nodes of a recorded run below itself. Only then are the player and the engine loaded. */
export function playButton(label, { request, lines = [] }, about) {
    if (!request) return [];
    const holder = make("div", { class: "fork-player" });
    const open = button(label, async () => {
        open.hidden = true;
        const status = make("p", { role: "status" }, "The nodes are starting…");
        holder.replaceChildren(status);
        try {
            const { RequestPlayer } = await import("./request.js");
            holder.player = new RequestPlayer(holder, request, lines, about);
            await holder.player.open();
            status.remove();
        } catch (error) {
            status.textContent = `The nodes did not start. ${error.message}`;
            open.hidden = false;
        }
    }, "fork-play");
    return [open, holder];
}
