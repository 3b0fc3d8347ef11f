// A report as Markdown, for a ticket or a review. It has the generated host names, and no addresses.

/** @import { Advice, Deployment, Host, Report, Row } from "./types.js" */
/** @import { Source } from "./sources.js" */
import { sentences, t } from "../language.js";
import { ownSettings, persistenceOf, promotionSetting, settingsOf } from "./deployment.js";
import { guessesOf, hasGuessedZones } from "./guesses.js";
import { ranked, worstRows } from "./rows.js";
import { hostSource, persistenceSource, sourceOf } from "./sources.js";
import { adviceName, adviceOf, referenceOf, sidesOf } from "./trades.js";
import {
    CLIENT_KINDS, COLUMNS, GUESSES, KINDS, PERSISTENCE, SOURCES, TRENDS, bugText, causeText, cells, consequence, label, roleName, zoneName,
} from "./words.js";

/** @type {(head: string[], rows: string[][]) => string} */
function table(head, rows) {
    return [head, head.map(() => "---"), ...rows].map(row => `| ${row.join(" | ")} |`).join("\n");
}

/** @type {(value: string | number, source: Source) => string} */
const marked = (value, source) => `${value} (${SOURCES[source]})`;

/** @type {(name: string, value: string) => string} */
const directive = (name, value) => `\`${name} ${value || '""'}\``;

/** @type {(deployment: Deployment, host: Host) => string[]} */
function hostRow(deployment, host) {
    const names = new Set([promotionSetting(deployment).name, ...Object.keys(ownSettings(host))]);
    const own = () => [
        marked(PERSISTENCE[persistenceOf(deployment, host)], persistenceSource(deployment, host)),
        ...[...names].map(name => marked(directive(name, settingsOf(deployment, host)[name]), hostSource(deployment, host, name))),
    ];
    return [
        marked(host.name, sourceOf(deployment, host.name)),
        [roleName(host), ...host.down ? [t("already down")] : []].join(", "),
        marked(host.zone, sourceOf(deployment, `${host.name} zone`)),
        host.role === "sentinel" ? "" : own().join(", "),
    ];
}

function settingRows(/** @type {Deployment} */ deployment) {
    const { kind, clientZones, restartDelay, rolloutTime, settings: { clients, ...settings } } = deployment;
    const rows = [
        ["kind", KINDS[kind]],
        ...Object.entries(settings).map(([name, value]) => [name, directive(name, value)]),
        ["clientZones", t("The clients are in {zones}.", { zones: clientZones.map(zoneName).join(", ") })],
        ["clients", t("The clients {behaviour}.", { behaviour: CLIENT_KINDS[clients] })],
        ["restartDelay", t("A node that has crashed restarts after {restartDelay} s.", { restartDelay })],
        ["rolloutTime", t("A rollout stops each host for {rolloutTime} s.", { rolloutTime })],
    ];
    return rows.map(([key, text]) => [text, SOURCES[sourceOf(deployment, key)]]);
}

/** @type {(heading: string, items: string[]) => string} */
const titledList = (heading, items) => items.length ? [`**${heading}**\n`, ...items.map(item => `- ${item}`)].join("\n") : "";

/** @type {(rows: Row[], row: Row) => string[]} */
function finding(rows, row) {
    const { cause, bug } = row;
    if (!cause) return [];
    return [`- **${label(row)}**: ${sentences(causeText(row), bug && bugText(bug), referenceOf(rows, row)?.text)}`];
}

/** @type {(rows: Row[], advice: Advice) => string[]} */
function trade(rows, advice) {
    return [`### ${adviceName(rows, advice)} · ${advice.label}`, ...sidesOf(advice).map(({ heading, items }) => titledList(heading, items))];
}

export function toMarkdown(/** @type {Report} */ report) {
    const { deployment, rows } = report;
    const guess = (/** @type {Row} */ row) => hasGuessedZones(row) ? ` *${GUESSES.zones}*` : "";
    const trend = (/** @type {Row} */ { trend = "same" }) => TRENDS[trend] && ` **${TRENDS[trend]}**`;
    const parts = [
        `## ${t("Simulated failures: {kind}", { kind: KINDS[deployment.kind] })}`,
        worstRows(rows).map((row, index) => `${index + 1}. **${label(row)}**: ${consequence(row.outcome)}`).join("\n"),
        titledList(GUESSES.heading, guessesOf(report)),
        table(COLUMNS, rows.map(row => [label(row) + guess(row) + trend(row), ...cells(row)])),
        ranked(rows).flatMap(row => finding(rows, row)).join("\n"),
        ...adviceOf(rows).flatMap(advice => trade(rows, advice)),
        `### ${t("The tested deployment")}`,
        table([t("Host"), t("Role"), t("Zone"), t("Settings")], deployment.hosts.map(host => hostRow(deployment, host))),
        table([t("Setting"), t("Source" /* Whether a setting was read or assumed. */)], settingRows(deployment)),
        t("Simulated with the behaviour of Redis 7.0 and two writes a second to each shard. Not modelled: load, memory, the sync time of large data, DNS."),
    ];
    return `${parts.filter(Boolean).join("\n\n")}\n`;
}
