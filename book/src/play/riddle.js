// t("Which promise is missing?"): nodes that break one of the chapter's promises. The reader tries them out, and names the promise.

import { bringIntoView, button, make, setAddress, withCode } from "./dom.js";
import { loadFork } from "./files.js";
import { drawFork, drawRun, playButton } from "./fork.js";
import { sentences, spaced, t } from "./language.js";
import { START, fromAddress, riddles, shuffled, toAddress } from "./riddles.js";
import { withStorage } from "./storage.js";
import { styles } from "./styles.js";

const INTRODUCTION = t("The code of these nodes has one mistake, which breaks one of this chapter's promises. Find out which one.");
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
            root.replaceChildren(make("p", {}, INTRODUCTION), ...trials(riddle, address), guess(riddle), last);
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
    addEventListener("hashchange", follow);
}

/** The ways to try the nodes out: by hand, and with experiments whose timing no hand could meet. */
function trials({ missing, choices }, address) {
    const experiments = shuffled(choices, address).map(({ promise, run }, place) => {
        const title = make("summary", {}, make("b", {}, spaced(t("Experiment {number}.", { number: place + 1 }))), withCode(beginning(promise.recorded)));
        return make("details", { class: "riddle-experiment" }, title, playable(run));
    });
    // In the scene of its own experiment, the missing promise is sure to matter.
    const request = missing.recorded.without.request ?? choices.find(({ run }) => run.request)?.run.request;
    const about = t("Choose a node, and kill it, cut it off or ask it. Go back in time to try something else.");
    return [
        make("div", {}, playButton(t("Kill, cut and ask them yourself"), { request: request && undisturbed(request) }, about)),
        make("p", {}, t("Some mistakes show only with exact timing. Open a prepared experiment to see what this code does.")),
        make("div", {}, experiments),
    ];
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

/** A button for each promise. A wrong one gets the run in which these nodes keep that promise, the right one its fork. */
function guess({ missing, choices }) {
    const verdict = make("p", { class: "play-answer play-verdict", role: "status" });
    const proof = make("div", { class: "riddle-proof" });
    const buttons = choices.map(({ promise, run }) => button(withCode(promise.name), ({ currentTarget }) => {
        const { name, recorded } = promise;
        const isRight = promise === missing;
        const text = isRight ? sentences(t("Right: “{name}” is missing.", { name }), recorded.change) : t("Not this one. Here these nodes keep “{name}”:", { name });
        currentTarget.className = isRight ? "right" : "wrong";
        verdict.replaceChildren(make("span", {}, withCode(text)));
        proof.replaceChildren(...isRight ? [drawFork(recorded)] : playable(run));
        bringIntoView(proof, verdict);
    }));
    const question = make("fieldset", { class: "play-question" }, make("legend", {}, t("Name the missing promise")), make("div", { class: "play-row riddle-choices" }, buttons));
    return make("div", {}, question, verdict, proof);
}
