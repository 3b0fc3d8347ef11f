// What a verdict assumes because the pasted text does not say it. A guess is listed until it is read or set.

/** @import { Deployment, Report, Row } from "./types.js" */
/** @import { Warning } from "./paste.js" */
import { list } from "../acts.js";
import { t } from "../language.js";
import { nodesOf, persistenceOf, timeoutSetting, zonesOf } from "./deployment.js";
import { ZONE_WARNINGS, sentence } from "./paste-warnings.js";
import { persistenceSource, sourceOf } from "./sources.js";
import { PERSISTENCE } from "./words.js";

/** These warnings report a fact, or a value that `settingGuesses` lists anyway. */
const NOT_REPEATED = ["corrected", "down", "no-slots", "no-quorum", "no-hosts-replication", "no-hosts-sentinel", "no-hosts-cluster"];

/** A preset is an example that the reader has chosen, so nothing in it is a guess. */
const isPasted = (/** @type {Deployment} */ { sources }) => Object.values(sources).includes("read");

/** The names of the hosts whose zone is a guess. */
export function unplacedHosts(/** @type {Deployment} */ deployment) {
    const names = isPasted(deployment) ? deployment.hosts.map(host => host.name) : [];
    return names.filter(name => sourceOf(deployment, `${name} zone`) === "assumed");
}

/**
 * A zone that was guessed correctly needs no edit, so it would otherwise stay a guess.
 * @type {(deployment: Deployment) => Deployment}
 */
export function withZonesConfirmed(deployment) {
    const sources = { ...deployment.sources };
    for (const name of unplacedHosts(deployment)) sources[`${name} zone`] = "set";
    return { ...deployment, sources };
}

/** @type {(row: Row) => boolean} */
export const hasGuessedZones = ({ worst: { failure } }) => Boolean(failure.zone) && unplacedHosts(failure.deployment).length > 0;

function zoneGuesses(/** @type {Deployment} */ deployment) {
    const [hosts, count] = [list(unplacedHosts(deployment)), zonesOf(deployment.hosts).length];
    if (!hosts) return [];
    if (count === 1) return [t("All hosts are assumed to be in one zone.")];
    return [t("The test has {count} zones, but the text names none for {hosts}. If some of these zones are really one machine, rack or site, its loss can be worse than the table shows.", { count, hosts })];
}

function persistenceGuesses(/** @type {Deployment} */ deployment) {
    const nodes = nodesOf(deployment).filter(node => persistenceSource(deployment, node) === "assumed");
    return Object.entries(PERSISTENCE).flatMap(([kind, persistence]) => {
        const hosts = list(nodes.filter(node => persistenceOf(deployment, node) === kind).map(node => node.name));
        return hosts ? [t("Assumed for {hosts}: {persistence}.", { hosts, persistence })] : [];
    });
}

/** Only the settings that most often decide a row. The form marks all others. */
function settingGuesses(/** @type {Deployment} */ deployment) {
    const decisive = ["quorum", timeoutSetting(deployment), "cluster-require-full-coverage", "min-replicas-to-write"];
    const isAssumed = (/** @type {string} */ key) => sourceOf(deployment, key) === "assumed";
    const assumed = Object.entries(deployment.settings).filter(([name]) => decisive.includes(name) && isAssumed(name));
    return [
        ...assumed.length ? [t("Assumed settings: {settings}.", { settings: list(assumed.map(entry => `\`${entry.join(" ")}\``)) })] : [],
        ...isAssumed("restartDelay") ? [t("A node that has crashed is assumed to restart after {restartDelay} s.", deployment)] : [],
    ];
}

/**
 * The warning without the zones and settings that the reader has set since the paste.
 * @type {(deployment: Deployment, warning: Warning) => string[]}
 */
function unresolved(deployment, { code, names }) {
    const unplaced = unplacedHosts(deployment);
    const isAboutZones = code in ZONE_WARNINGS;
    const open = names.filter(name => isAboutZones ? unplaced.includes(name) : sourceOf(deployment, name) !== "set");
    const isResolved = names.length ? !open.length : isAboutZones && !unplaced.length;
    return isResolved || NOT_REPEATED.includes(code) ? [] : [sentence({ code, names: open })];
}

/** Sentences with code between backticks, and without real addresses. The zones come first, because they hide the most. */
export function guessesOf(/** @type {Report} */ { deployment, warnings = [] }) {
    if (!isPasted(deployment)) return [];
    return [
        ...zoneGuesses(deployment),
        ...warnings.flatMap(warning => unresolved(deployment, warning)),
        ...persistenceGuesses(deployment),
        ...settingGuesses(deployment),
    ];
}
