// The element <ha-deployment>: describe a deployment, play its failures, and try the advice. Nothing is stored, and
// nothing is put into the address.

/** @import { Advice, Ask, Deployment, Report, Row } from "./types.js" */
/** @import { State } from "./state.js" */
import { bringIntoView, button, make, put, withCode } from "../dom.js";
import { Engine, ask } from "../engine.js";
import { sentences, t, tParts } from "../language.js";
import { styles } from "../styles.js";
import { explain } from "./advice.js";
import { PRESETS, problem } from "./deployment.js";
import { titledList } from "./elements.js";
import { failuresOf } from "./failures.js";
import { FormView, select } from "./form-view.js";
import { guessesOf } from "./guesses.js";
import { guardAgainstLeaving } from "./leaving.js";
import { toMarkdown } from "./markdown.js";
import { isBad } from "./outcomes.js";
import { PasteView } from "./paste-view.js";
import { Replay } from "./replay.js";
import { requestFor } from "./requests.js";
import { rowsOf } from "./rows.js";
import { cached, playAll, pool } from "./runner.js";
import {
    INITIAL, isUnread, testable, withEdit, withLastChangeUndone, withMode, withPreset, withReport, withText, withTextRead, withoutCurrentReport,
} from "./state.js";
import { TableView } from "./table-view.js";
import { GUESSES, TRENDS, subject, title } from "./words.js";

const MAX_WORKERS = 4;
/** Ten simulated minutes of 30 hosts are a long run, so these workers get more time than the player's. */
const WORKER_TIMEOUT = 300_000;

/**
 * Starts the engines, and lets each play one failure while the reader fills in the form. A browser optimises
 * WebAssembly only after it has run, so the engines are kept for all tests, also after a cancellation.
 * @returns {Ask[]}
 */
function warmEngines() {
    const request = requestFor(failuresOf(PRESETS.cluster.deployment)[0], { seed: 1 });
    return Array.from({ length: Math.min(navigator.hardwareConcurrency || 1, MAX_WORKERS) }, () => {
        const engine = new Engine(WORKER_TIMEOUT);
        // If the engine does not start, the first test says so.
        ask(request, engine).catch(() => {});
        return request => ask(request, engine);
    });
}

export async function open(/** @type {HTMLElement} */ element) {
    await styles("deployment/deployment.css");
    const page = new Page();
    element.replaceChildren(...page.parts);
    element.setAttribute("ready", "");
    guardAgainstLeaving(element, () => page.hasWork());
}

class Page {
    state = INITIAL;
    engines = warmEngines();
    /**
     * The engines' answers. An advice has played its whole table, so applying it needs no new ones.
     * @type {Map<string, unknown>}
     */
    answers = new Map();
    /** @type {AbortController | null} */
    running = null;

    paste = new PasteView({
        type: (text, isReplacement) => this.show(withText(this.state, text, isReplacement)),
        read: () => this.read(),
        startOver: () => this.startOver(),
    });
    form = new FormView(edit => this.change(withEdit(this.state, edit)), kind => this.change(withMode(this.state, kind)));
    start = make("button", { type: "button", class: "play-first", onclick: () => this.running ? this.cancel() : this.test() });
    progress = make("progress", { "aria-label": t("Progress"), hidden: true });
    status = make("p", { class: "play-status", role: "status" });
    /** Says why there is no form. */
    notice = make("p", { class: "play-status", role: "status" });
    results = make("div", { class: "deployment-results" });
    stage = make("div", { class: "deployment-stage" });

    constructor() {
        const options = [["", t("Your own")], ...Object.entries(PRESETS).map(([name, { title }]) => [name, title])];
        this.preset = select({}, options, INITIAL.presetName, name => this.change(withPreset(this.state, name)));
        const choice = make("label", {}, tParts("Deployment {choice}", { choice: this.preset }));
        const controls = make("div", { class: "play-row" }, this.start, this.progress);
        const attributes = { class: "play started deployment", "aria-label": t("Test your own deployment") };
        this.parts = [make("section", attributes, choice, this.paste.root, this.form.root, controls, this.status, this.notice, this.results), this.stage];
        this.showDeployment();
        this.show(INITIAL);
    }

    hasWork() {
        const { isOwn, saved, reports } = this.state;
        return Boolean(isOwn || saved || this.running || reports.length || isUnread(this.state));
    }

    /** True if the reader has changed the form since the last test. */
    isStale() {
        const { reports, deployment } = this.state;
        return reports.length > 0 && reports.at(-1)?.deployment !== deployment;
    }

    /** Brings the page into a state. A test that is running goes on only if that state still has its deployment. */
    show(/** @type {State} */ state) {
        const before = this.state;
        this.state = state;
        const isHidden = !testable(state);
        if (state.deployment !== before.deployment || state.reports !== before.reports) this.showDeployment();
        else if (isHidden && this.running) this.cancel();
        // The form and the report are not about an unread text. They are only hidden, in case the reader takes it back.
        for (const part of [this.form.root, this.status, this.results]) part.hidden = isHidden;
        if (isHidden) this.stage.replaceChildren();
        this.notice.hidden = !isHidden;
        put(this.notice, noticeOf(state));
        this.preset.value = isHidden ? "" : state.presetName;
        this.paste.show(state);
    }

    /** Stops any test, and builds the form and the report from the state. */
    showDeployment() {
        const { deployment, names } = this.state;
        this.stop();
        if (deployment) this.form.show(deployment, names);
        else this.form.root.replaceChildren();
        this.showReport();
        this.say(this.isStale() ? t("The table is from before this change. Test again to compare.") : "");
    }

    /** Shows a state whose deployment the engines' answers are not about. */
    change(/** @type {State} */ state) {
        this.answers.clear();
        this.show(state);
    }

    /** The state may be the initial one already, with a test of its example running. */
    startOver() {
        this.change(INITIAL);
        this.showDeployment();
    }

    /** Resolves to false if the reader has done something else before the engine has answered. */
    async read() {
        const before = this.state;
        if (testable(before)) return true;
        const after = await withTextRead(ask, before);
        if (this.state !== before) return false;
        this.change(after);
        return true;
    }

    say(/** @type {string} */ text, isError = false) {
        this.status.replaceChildren(...withCode(text));
        this.status.classList.toggle("deployment-error", isError);
    }

    stop() {
        this.running?.abort();
        this.running = null;
        this.start.textContent = t("Test all failures");
        this.progress.hidden = true;
    }

    cancel() {
        this.stop();
        this.showReport();
        this.say(t("Cancelled."));
    }

    async test() {
        if (!testable(this.state) && !await this.read()) return;
        const deployment = testable(this.state);
        if (!deployment?.hosts.length) {
            // The result of the read says which text is missing.
            this.paste.revealStatus();
            if (deployment) this.say(problem(deployment) ?? "", true);
            return;
        }
        const { signal } = this.running = new AbortController();
        this.start.textContent = t("Cancel");
        Object.assign(this.progress, { hidden: false, value: 0 });
        try {
            await this.fillTable(deployment, cached(pool(this.engines, signal), this.answers), signal);
        } catch (error) {
            if (!signal.aborted) this.say(/** @type {Error} */ (error).message, true);
        }
        if (!signal.aborted) this.stop();
    }

    /**
     * Shows each row as soon as it is played, and then adds the causes and the advice.
     * @type {(deployment: Deployment, engines: Ask, signal: AbortSignal) => Promise<void>}
     */
    async fillTable(deployment, engines, signal) {
        const advance = (/** @type {number} */ share) => {
            signal.throwIfAborted();
            this.progress.value = share;
        };
        this.say(t("Playing the failures…"));
        // The table appears below the button, which is often the last thing in the window.
        if (this.start.getBoundingClientRect().top > innerHeight / 2) this.start.scrollIntoView({ block: "center" });
        this.state = withoutCurrentReport(this.state);
        const earlier = this.state.reports.at(-1)?.results;
        this.clearResults();
        const results = await playAll(engines, deployment, (results, share) => {
            advance(share);
            this.results.replaceChildren(this.tableOf({ deployment, results, rows: rowsOf(results, earlier) }).root);
        });
        advance(0);
        const { reading } = this.state;
        const warnings = reading instanceof Error ? [] : reading?.warnings;
        const report = { deployment, results, rows: rowsOf(results, earlier), warnings };
        this.state = withReport(this.state, report);
        const table = this.showReport();
        this.say(sentences(verdict(report.rows), t("Testing changes that may help…")));
        await explain(engines, report, (row, share) => {
            advance(share);
            table?.showFindings(row);
        });
        advance(1);
        // A change that was found for a later row may help an earlier one too.
        report.rows.forEach(row => table?.showFindings(row));
        this.say(verdict(report.rows));
    }

    tableOf(/** @type {Report} */ report) {
        return new TableView(report, this.state.names, { watch: (row, opener) => this.watch(row, opener), apply: advice => this.apply(advice) });
    }

    clearResults() {
        this.stage.replaceChildren();
        this.results.replaceChildren();
        this.results.classList.remove("stale");
    }

    showReport() {
        const { reports } = this.state;
        const report = reports.at(-1);
        this.clearResults();
        if (!report) return null;
        this.results.classList.toggle("stale", this.isStale());
        const table = this.tableOf(report);
        const copied = make("textarea", { class: "play-copied", rows: 8, readonly: true, hidden: true, "aria-label": t("Copied text") });
        const note = make("span", { role: "status" });
        const copy = async () => {
            Object.assign(copied, { value: toMarkdown(report), hidden: false }).select();
            const isCopied = await navigator.clipboard?.writeText(copied.value).then(() => true, () => false);
            note.textContent = isCopied ? t("Copied.") : t("The browser did not copy the text. Please copy it from here.");
        };
        const undo = reports.length > 1 ? button(t("Undo the last change"), () => this.undo()) : null;
        this.results.append(
            titledList("deployment-guesses deployment-warning", GUESSES.heading, guessesOf(report)),
            table.worstView(),
            table.root,
            table.changes.root,
            make("div", { class: "play-row" }, button(t("Copy as Markdown"), copy), undo, note, copied),
        );
        return table;
    }

    apply(/** @type {Advice} */ { deployment }) {
        this.focusStart();
        this.show(withEdit(this.state, () => deployment));
        this.test();
    }

    undo() {
        this.focusStart();
        this.show(withLastChangeUndone(this.state));
        this.say(verdict(this.state.reports.at(-1)?.rows ?? []));
    }

    /** The button that was pressed is about to leave the page. */
    focusStart() {
        this.start.focus({ preventScroll: true });
        bringIntoView(this.status, this.start);
    }

    /**
     * Opens a row's worst run in the player.
     * @type {(row: Row, opener: HTMLElement) => Promise<void>}
     */
    async watch(row, opener) {
        const element = make("div");
        const close = () => {
            this.stage.replaceChildren();
            opener.focus();
        };
        this.stage.replaceChildren(make("div", { class: "play" }, make("p", {}, button(t("Back to the table"), close))), element);
        const [run] = row.worst.runs;
        const about = t("{failure} ({subject}): the worst run of this row.", { failure: title(row), subject: subject(run.failure, this.state.names) });
        try {
            await new Replay(element, run, about).open();
        } catch (error) {
            element.textContent = /** @type {Error} */ (error).message;
        }
    }
}

function noticeOf(/** @type {State} */ state) {
    if (isUnread(state)) return t("The test reads your text first. To check the hosts and settings before it, press “Read the text”.");
    return state.deployment ? "" : t("Nothing was tested, because the text above could not be used. To return to the form, press “Start over”.");
}

/** The table in a sentence or two. It counts failures, because rows fold differently after a change. */
function verdict(/** @type {Row[]} */ rows) {
    const count = (/** @type {(row: Row) => boolean} */ test) => rows.filter(test).flatMap(row => row.failures).length;
    const trends = Object.fromEntries(Object.keys(TRENDS).map(trend => [trend, count(row => row.trend === trend)]));
    return sentences(
        t("Failures that lose writes or need an operator: {bad} of {all}.", { bad: count(row => isBad(row.outcome)), all: count(() => true) }),
        rows.some(row => row.before) && t("Since the last change: {better} better, {mixed} partly worse, {worse} worse, {new} new.", trends),
    );
}
