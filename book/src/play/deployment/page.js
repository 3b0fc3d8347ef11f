// The element <ha-deployment>: describe a deployment, play its failures, and try the advice. Nothing is stored, and
// nothing is put into the address.

/** @import { Advice, Ask, Deployment, RealNames, Report, Row } from "./types.js" */
/** @import { Pasted, Warning } from "./paste.js" */
import { bringIntoView, button, make, put, withCode } from "../dom.js";
import { Engine, ask } from "../engine.js";
import { sentences, t, tParts } from "../language.js";
import { RequestPlayer } from "../request.js";
import { styles } from "../styles.js";
import { explain } from "./advice.js";
import { PRESETS } from "./deployment.js";
import { titledList } from "./elements.js";
import { failuresOf } from "./failures.js";
import { FormView, select } from "./form-view.js";
import { guessesOf } from "./guesses.js";
import { guardAgainstLeaving } from "./leaving.js";
import { toMarkdown } from "./markdown.js";
import { isBad } from "./outcomes.js";
import { pasteView } from "./paste-view.js";
import { planOf, requestFor } from "./requests.js";
import { rowsOf } from "./rows.js";
import { cached, playAll, pool } from "./runner.js";
import { withChangesMarked, withChoicesKept } from "./sources.js";
import { TableView } from "./table-view.js";
import { GUESSES, TRENDS, subject, title } from "./words.js";

const FIRST_PRESET = "sentinel-two-zones";
const MAX_WORKERS = 4;
/** Ten simulated minutes of 30 hosts are a long run, so these workers get more time than the player's. */
const WORKER_TIMEOUT = 300_000;
/** @type {RealNames} */
const NO_NAMES = { addresses: new Map(), zoneNames: new Map(), masterName: null };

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
    deployment = PRESETS[FIRST_PRESET].deployment;
    names = NO_NAMES;
    /** Empty unless the deployment is a preset. */
    presetName = FIRST_PRESET;
    /** True if the reader has pasted or edited anything since the last choice of a preset or a mode. */
    isOwn = false;
    /**
     * The reader's work before such a choice. In a closed list, an arrow key chooses each option that it passes.
     * @type {{kind: Deployment["kind"], restore: () => void} | null}
     */
    saved = null;
    /** @type {Warning[]} Those of the pastes that the deployment comes from. */
    warnings = [];
    engines = warmEngines();
    /**
     * The engines' answers. An advice has played its whole table, so applying it needs no new ones.
     * @type {Map<string, unknown>}
     */
    answers = new Map();
    /**
     * The last report is shown. Each is compared with the one before it.
     * @type {Report[]}
     */
    reports = [];
    /** @type {AbortController | null} */
    running = null;

    form = new FormView(edit => {
        const deployment = edit(this.deployment);
        this.answers.clear();
        if (deployment.kind === this.deployment.kind) this.edit(withChangesMarked(this.deployment, deployment));
        else this.chooseMode(deployment);
    });
    start = make("button", { type: "button", class: "play-first", onclick: () => this.running ? this.cancel() : this.test() });
    progress = make("progress", { "aria-label": t("Progress"), hidden: true });
    status = make("p", { class: "play-status", role: "status" });
    unread = make("p", { class: "play-status", role: "status" });
    results = make("div", { class: "deployment-results" });
    stage = make("div", { class: "deployment-stage" });

    constructor() {
        const options = [["", t("Your own")], ...Object.entries(PRESETS).map(([name, { title }]) => [name, title])];
        this.preset = select({}, options, FIRST_PRESET, name => this.choosePreset(name));
        this.paste = pasteView(ask, () => this.deployment, pasted => this.take(pasted), () => this.showUnread());
        const choice = make("label", {}, tParts("Deployment {choice}", { choice: this.preset }));
        const controls = make("div", { class: "play-row" }, this.start, this.progress);
        const attributes = { class: "play started deployment", "aria-label": t("Test your own deployment") };
        this.parts = [make("section", attributes, choice, this.paste.root, this.form.root, controls, this.status, this.unread, this.results), this.stage];
        this.form.show(this.deployment, this.names);
        this.stop();
        this.showUnread();
    }

    hasWork() {
        return Boolean(this.isOwn || this.saved || this.running || this.reports.length || this.paste.isUnread());
    }

    /** The form and the report are not about a text that is still unread, so they are hidden with all their controls. */
    showUnread() {
        const isUnread = this.paste.isUnread();
        if (isUnread && this.running) this.cancel();
        if (isUnread) this.stage.replaceChildren();
        for (const part of [this.form.root, this.status, this.results]) part.hidden = isUnread;
        this.unread.hidden = !isUnread;
        put(this.unread, isUnread ? t("The test reads your text first. To check the hosts and settings before it, press “Read the text”.") : "");
        this.preset.value = isUnread ? "" : this.presetName;
    }

    /** Keeps the reader's work, so that choosing “Your own” or its mode brings it back. */
    save() {
        if (!this.isOwn && !this.paste.isUnread()) return;
        const [{ deployment, names, warnings }, reports, restorePaste] = [this, [...this.reports], this.paste.save()];
        const restore = () => {
            restorePaste();
            if (this.running) this.cancel();
            Object.assign(this, { names, warnings, reports, saved: null });
            this.edit(deployment);
            this.showReport();
        };
        this.saved = { kind: deployment.kind, restore };
    }

    choosePreset(/** @type {string} */ name) {
        if (!name) return this.saved?.restore();
        this.save();
        this.startFrom(PRESETS[name].deployment, name);
        this.isOwn = false;
    }

    chooseMode(/** @type {Deployment} */ deployment) {
        this.save();
        if (this.saved?.kind === deployment.kind) return this.saved.restore();
        const hasOtherNodes = (deployment.kind === "cluster") !== (this.deployment.kind === "cluster");
        if (hasOtherNodes) this.startFrom({ ...deployment, sources: { kind: "set" } });
        else this.edit(withChangesMarked(this.deployment, deployment));
        this.isOwn = false;
    }

    /** A paste either lists hosts, which may be those of an earlier paste, or has only settings. */
    take(/** @type {Pasted} */ { deployment, addresses, zoneNames, masterName, warnings }) {
        this.warnings = warnings;
        if (addresses) {
            const isSame = String([...addresses]) === String([...this.names.addresses]);
            this.replace(isSame ? withChoicesKept(this.deployment, deployment) : deployment, { addresses, zoneNames, masterName });
        } else {
            const names = deployment.hosts === this.deployment.hosts ? this.names : NO_NAMES;
            this.replace(deployment, { ...names, masterName: masterName ?? names.masterName });
        }
    }

    /** Forgets all pastes, and starts from a preset. */
    startFrom(/** @type {Deployment} */ deployment, preset = "") {
        this.paste.forget();
        this.warnings = [];
        this.replace(deployment, NO_NAMES);
        this.presetName = preset;
        this.showUnread();
    }

    /**
     * Starts again with a deployment that is not compared with the earlier ones.
     * @type {(deployment: Deployment, names: RealNames) => void}
     */
    replace(deployment, names) {
        this.names = names;
        this.reports = [];
        this.answers.clear();
        this.showReport();
        this.edit(deployment);
    }

    edit(/** @type {Deployment} */ deployment) {
        // A new host may get the name of a removed one, but must not get its address.
        const addresses = new Map([...this.names.addresses].filter(([name]) => deployment.hosts.some(host => host.name === name)));
        this.names = { ...this.names, addresses };
        this.deployment = deployment;
        this.presetName = "";
        this.isOwn = true;
        if (this.running) this.cancel();
        this.showUnread();
        // Building the form again would move the caret of a text field.
        if (!document.activeElement?.matches(".deployment-settings input")) this.form.show(deployment, this.names);
        const isStale = this.reports.length > 0 && this.reports.at(-1)?.deployment !== deployment;
        this.results.classList.toggle("stale", isStale);
        this.say(isStale ? t("The table is from before this change. Test again to compare.") : "");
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
        if (this.paste.isUnread() && !(await this.paste.read() && !this.paste.isUnread())) {
            put(this.unread, t("Nothing was tested, because the text above could not be used. To return to the form, press “Start over”."));
            this.paste.showStatus();
            return;
        }
        const { signal } = this.running = new AbortController();
        this.start.textContent = t("Cancel");
        Object.assign(this.progress, { hidden: false, value: 0 });
        try {
            await this.fillTable(cached(pool(this.engines, signal), this.answers), signal);
        } catch (error) {
            if (!signal.aborted) this.say(/** @type {Error} */ (error).message, true);
        }
        if (!signal.aborted) this.stop();
    }

    /**
     * Shows each row as soon as it is played, and then adds the causes and the advice.
     * @type {(engines: Ask, signal: AbortSignal) => Promise<void>}
     */
    async fillTable(engines, signal) {
        const { deployment } = this;
        const advance = (/** @type {number} */ share) => {
            signal.throwIfAborted();
            this.progress.value = share;
        };
        this.say(t("Playing the failures…"));
        // The table appears below the button, which is often the last thing in the window.
        if (this.start.getBoundingClientRect().top > innerHeight / 2) this.start.scrollIntoView({ block: "center" });
        if (this.reports.at(-1)?.deployment === deployment) this.reports.pop();
        const earlier = this.reports.at(-1)?.results;
        this.clearResults();
        const results = await playAll(engines, deployment, (results, share) => {
            advance(share);
            this.results.replaceChildren(this.tableOf({ deployment, results, rows: rowsOf(results, earlier) }).root);
        });
        const report = { deployment, results, rows: rowsOf(results, earlier), warnings: this.warnings };
        this.reports.push(report);
        const table = this.showReport();
        this.say(sentences(verdict(report.rows), t("Testing changes that may help…")));
        advance(0);
        await explain(engines, report, (row, share) => {
            advance(share);
            table?.showFindings(row);
        });
        this.say(verdict(report.rows));
    }

    tableOf(/** @type {Report} */ report) {
        return new TableView(report, this.names, { watch: (row, opener) => this.watch(row, opener), apply: advice => this.apply(advice) });
    }

    clearResults() {
        this.stage.replaceChildren();
        this.results.replaceChildren();
        this.results.classList.remove("stale");
    }

    showReport() {
        const report = this.reports.at(-1);
        this.clearResults();
        if (!report) return null;
        this.results.classList.toggle("stale", report.deployment !== this.deployment);
        const table = this.tableOf(report);
        const copied = make("textarea", { class: "play-copied", rows: 8, readonly: true, hidden: true, "aria-label": t("Copied text") });
        const note = make("span", { role: "status" });
        const copy = async () => {
            Object.assign(copied, { value: toMarkdown(report), hidden: false }).select();
            const isCopied = await navigator.clipboard?.writeText(copied.value).then(() => true, () => false);
            note.textContent = isCopied ? t("Copied.") : t("The browser did not copy the text. Please copy it from here.");
        };
        const undo = this.reports.length > 1 ? button(t("Undo the last change"), () => this.undo()) : null;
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
        this.edit(withChangesMarked(this.deployment, deployment));
        this.test();
    }

    undo() {
        this.reports.pop();
        const { deployment, rows } = this.reports[this.reports.length - 1];
        this.focusStart();
        this.edit(deployment);
        this.showReport();
        this.say(verdict(rows));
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
        const about = t("{failure} ({subject}): the worst run of this row.", { failure: title(row), subject: subject(run.failure, this.names) });
        try {
            await new RequestPlayer(element, planOf(run), [], about).open();
        } catch (error) {
            element.textContent = /** @type {Error} */ (error).message;
        }
    }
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
