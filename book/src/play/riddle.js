// t("Which promise is missing?"): nodes that break one of the chapter's promises. The reader gets a ticket with
// the symptom, investigates the nodes, and names the promise.

import { bringIntoView, button, isReturning, make, setAddress, withCode } from "./dom.js";
import { loadFork } from "./files.js";
import { drawFork, drawRun, playButton } from "./fork.js";
import { sentences, spaced, t } from "./language.js";
import { START, fromAddress, hintOrder, riddles, toAddress } from "./riddles.js";
import { withStorage } from "./storage.js";
import { styles } from "./styles.js";

const INTRODUCTION = t("You are on call. The code of these nodes has one bug, which breaks one of this chapter's promises. Read the ticket, reproduce the problem, and name the promise.");
/** How long the nodes run if the reader does nothing, and how often their client writes. */
const LENGTH = 60_000;
const PACE = 500;

/** Fills the element. */
export async function open(element) {
    const load = async promise => ({ ...promise, recorded: await loadFork(promise.fork) });
    const [promises] = await Promise.all([Promise.all(JSON.parse(element.dataset.block).map(load)), styles()]);
    const all = element.riddles = riddles(promises);
    if (!all.length) throw new Error("the promises of this chapter cannot be told apart");
    const root = make("section", { class: "play started riddle", tabindex: -1, "aria-label": t("Which promise is missing?") });
    const key = `workbook-riddles-${promises[0].fork}`;
    /** The missing promises of the last riddles, the latest first. */
    let recent = withStorage(storage => storage.getItem(key))?.split(" ") ?? [];

    function invite(problem = "") {
        const status = make("p", { class: "play-status", role: "status" }, problem);
        root.replaceChildren(status, make("p", {}, INTRODUCTION), make("div", {}, button(t("Start a riddle"), another, "play-first")));
    }

    function another() {
        // Only half of the riddles are excluded, so that the reader cannot know the next one by counting.
        const fresh = all.filter(({ missing }) => !recent.slice(0, all.length >> 1).includes(missing.id));
        setAddress(toAddress(fresh[Math.floor(Math.random() * fresh.length)]));
        follow();
    }

    function follow() {
        const address = location.hash;
        if (!address.startsWith(START)) return;
        const riddle = fromAddress(all, address);
        if (riddle) {
            recent = [...new Set([riddle.missing.id, ...recent])];
            withStorage(storage => storage.setItem(key, recent.join(" ")));
            const link = make("a", { href: address }, t("Link to riddle {id}", { id: address.slice(START.length) }));
            const last = make("div", { class: "play-row" }, button(t("Another riddle"), another), link);
            const used = { hints: 0, wrong: new Set() };
            root.replaceChildren(make("p", {}, INTRODUCTION), drawTicket(riddle.ticket), ...liveNodes(riddle), hints(riddle, address, used), guess(riddle, used), last);
        } else {
            invite(t("The riddle in this address is not in this chapter any more, or the address was cut off."));
        }
        bringIntoView(root, root.firstChild);
        root.focus({ preventScroll: true });
    }

    element.append(root);
    element.setAttribute("ready", "");
    invite();
    follow();
    // Back must not restart the riddle that the reader has left for a link.
    const isShown = () => root.querySelector(`a[href="${CSS.escape(location.hash)}"]`);
    addEventListener("hashchange", () => isReturning() && isShown() || follow());
}

function drawTicket({ title, text }) {
    const heading = make("p", {}, make("b", {}, t("Ticket: {title}" /* A report of a problem, for the engineer on call. */, { title })));
    return make("div", { class: "riddle-ticket" }, heading, make("p", {}, withCode(text)));
}

/** The riddle's nodes for the reader to break and query, and suggestions for commands. */
function liveNodes({ missing, chapter, choices }) {
    // In the scene of its own experiment, the missing promise is sure to matter.
    const request = missing.recorded.without.request ?? choices.find(({ run }) => run?.request).run.request;
    const about = t("Choose a host, and kill it, freeze it or cut it off. Send it commands under “Ask a node”. Go back in time to try something else.");
    const commands = chapter.commands.flatMap(command => [" ", make("code", {}, command)]);
    return [
        make("div", {}, playButton(t("Investigate the live nodes"), { request: undisturbed(request) }, about)),
        make("p", { class: "riddle-commands" }, t("Useful commands:"), commands),
        ...chapter.note ? [make("p", {}, withCode(chapter.note))] : [],
    ];
}

/** The prepared experiments. A button reveals one at a time, and counts them in `used`. */
function hints(riddle, address, used) {
    const experiments = hintOrder(riddle, address).map(({ promise, run }, index) => {
        const title = make("summary", {}, make("b", {}, spaced(t("Hint {number}.", { number: index + 1 }))), withCode(beginning(promise.recorded)));
        return make("details", { class: "riddle-experiment", hidden: true }, title, playable(run));
    });
    const label = () => t("Show a hint ({count} left)", { count: experiments.length - used.hints });
    const next = button(label(), () => {
        const experiment = experiments[used.hints++];
        experiment.hidden = false;
        experiment.firstChild.focus();
        next.textContent = label();
        next.hidden = used.hints === experiments.length;
    }, "riddle-hint");
    const about = t("Some bugs appear only with exact timing. Each hint is a prepared experiment: try it yourself, or open it to see what these nodes do.");
    return make("div", { class: "riddle-hints" }, make("p", {}, about), experiments, next);
}

/** How an experiment begins, in words that are the same whichever promise is missing. */
function beginning({ shared, question }) {
    const actions = shared.filter(line => line.action);
    return sentences(...(actions.length ? actions : shared).slice(0, 2).map(line => line.text)) || question;
}

/** The nodes of a request, with a client that writes and no other act. */
function undisturbed(request) {
    const hasClient = request.scene.hosts.some(host => host.startsWith("client:"));
    return { ...request, acts: hasClient ? [{ at: 0, do: "load", client: "client", every: PACE }] : [], until: LENGTH };
}

function playable(run) {
    const play = playButton(t("Play it yourself"), run, t("The run repeats the experiment: step in whenever you like."));
    return [drawRun(run), make("div", { class: "play-row fork-after" }, play)];
}

/** The verdict on a wrong guess, and the run in which these nodes keep that promise. */
function refutation({ promise: { name, recorded }, run }) {
    if (!run) {
        const text = t("Not this one, but it is related: the bug also disturbs the experiment for “{name}”. Try a simpler fault.", { name });
        return { text, evidence: [] };
    }
    const contrast = make("p", {}, withCode(t("Without that promise, the result would be: {outcome}", recorded.without)));
    const [drawn, play] = playable(run);
    return { text: t("Not this one. Here these nodes keep “{name}”:", { name }), evidence: [drawn, contrast, play] };
}

/** The verdict on the right guess, and the runs with and without the promise. */
function solution({ name, recorded }, { hints, wrong }) {
    const score = t("Hints used: {hints}. Wrong guesses: {wrong}.", { hints, wrong: wrong.size });
    return { text: sentences(t("Right: “{name}” is missing.", { name }), recorded.change, score), evidence: [drawFork(recorded)] };
}

/** A button for each promise, and the verdict on the last guess. */
function guess({ missing, choices }, used) {
    const verdict = make("p", { class: "play-answer play-verdict", role: "status" });
    const proof = make("div", { class: "riddle-proof" });
    /** Set once, so that exploring a solved riddle does not change its score. */
    let solved;
    const buttons = choices.map(choice => button(withCode(choice.promise.name), ({ currentTarget }) => {
        const isRight = choice.promise === missing;
        if (!isRight) used.wrong.add(choice);
        const { text, evidence } = isRight ? solved ??= solution(missing, used) : refutation(choice);
        currentTarget.className = isRight ? "right" : "wrong";
        verdict.replaceChildren(make("span", {}, withCode(text)));
        proof.replaceChildren(...evidence);
        bringIntoView(proof, verdict);
    }));
    const question = make("fieldset", { class: "play-question" }, make("legend", {}, t("Name the missing promise")), make("div", { class: "play-row riddle-choices" }, buttons));
    return make("div", {}, question, verdict, proof);
}
