// The worst findings, and the table of failures. Below a row that needs attention stand its cause and a link to its advice.

/** @import { Advice, RealNames, Report, Row } from "./types.js" */
import { make, withCode } from "../dom.js";
import { t } from "../language.js";
import { AdviceView } from "./advice-view.js";
import { CAUSES } from "./causes.js";
import { jumpTo, link } from "./elements.js";
import { hasGuessedZones } from "./guesses.js";
import { isBad } from "./outcomes.js";
import { worstRows } from "./rows.js";
import { referenceOf } from "./trades.js";
import { COLUMNS, GUESSES, TRENDS, bugText, causeText, cells, consequence, subjects, title } from "./words.js";

/**
 * @typedef {object} Actions
 * @property {(row: Row, opener: HTMLElement) => void} watch
 * @property {(advice: Advice) => void} apply
 */

/** @type {(row: Row, cause: string) => HTMLElement} */
function causeView(row, cause) {
    const { section, symptom, incident } = { ...CAUSES[cause], ...row.worst.failure.layout.kind === "cluster" && CAUSES[cause].cluster };
    const links = [
        link(section, t("Explanation")),
        symptom && link(`troubleshooting.html#${symptom}`, t("Troubleshooting")),
        incident && link(`ch11-real-incidents.html#${incident}`, t("In production")),
    ];
    return make("p", {}, withCode(causeText(row)), links.filter(Boolean).flatMap((element, index) => [index ? " · " : " ", element]));
}

export class TableView {
    /**
     * @param {Report} report
     * @param {RealNames} names
     * @param {Actions} actions
     */
    constructor(report, names, actions) {
        this.report = report;
        this.names = names;
        this.changes = new AdviceView(report, names, actions.apply);
        this.actions = actions;
        /** @type {Map<Row, {watch: HTMLElement, findings: HTMLElement}>} */
        this.parts = new Map();
        const head = make("thead", {}, make("tr", {}, COLUMNS.map(name => make("th", { scope: "col" }, name))));
        /** @type {HTMLElement} */
        this.root = make("table", { class: "deployment-table" }, head, report.rows.map(row => this.rowView(row)));
        report.rows.forEach(row => this.showFindings(row));
    }

    /** @returns {HTMLElement} */
    rowView(/** @type {Row} */ row) {
        const { outcome, suspects, trend = "same" } = row;
        const watch = make("button", { type: "button", title: t("Watch this run"), onclick: () => this.actions.watch(row, watch) }, `▸ ${title(row)}`);
        const mark = TRENDS[trend] ? make("strong", { class: trend }, TRENDS[trend]) : null;
        const guess = hasGuessedZones(row) ? make("small", { class: "deployment-guessed" }, GUESSES.zones) : null;
        const flagged = [outcome.recovers !== "yes", outcome.recovers !== "yes", outcome.loss.max > 0];
        const values = cells(row).map((text, index) => make("td", { class: flagged[index] && "flagged", "data-column": COLUMNS[index + 1] }, text));
        const body = make("tbody", { class: isBad(outcome) && "bad" }, make("tr", {}, make("th", { scope: "row" }, watch, make("small", {}, subjects(row, this.names)), guess, mark), values));
        const findings = make("td", { colspan: COLUMNS.length });
        this.parts.set(row, { watch, findings });
        if (suspects.length) body.append(make("tr", {}, findings));
        return body;
    }

    /** Lists the worst rows. Each leads to its place in the table. */
    worstView() {
        const item = (/** @type {Row} */ row) => {
            const onclick = () => jumpTo(this.parts.get(row)?.watch);
            return make("li", {}, make("button", { type: "button", onclick }, title(row)), make("small", {}, subjects(row, this.names)), make("p", {}, consequence(row.outcome)));
        };
        const items = worstRows(this.report.rows).map(item);
        return make("div", { class: "deployment-worst", hidden: !items.length }, make("b", {}, t("The worst findings")), make("ol", {}, items));
    }

    /** Shows a row's cause, bug and advice, which arrive after the table. */
    showFindings(/** @type {Row} */ row) {
        const { cause, bug } = row;
        const reference = referenceOf(this.report.rows, row);
        const parts = [
            cause && causeView(row, cause),
            bug && make("p", {}, withCode(bugText(bug)), " ", link("differences.html#failover-bugs", t("Failover bugs"))),
            reference && this.referenceView(reference),
        ];
        this.parts.get(row)?.findings.replaceChildren(...parts.filter(Boolean));
        this.changes.update();
    }

    /** @returns {HTMLElement} */
    referenceView(/** @type {{text: string, advice?: Advice}} */ { text, advice }) {
        const content = advice ? make("button", { type: "button", onclick: () => this.changes.reveal(advice) }, text) : text;
        return make("p", { class: "deployment-reference" }, content);
    }
}
