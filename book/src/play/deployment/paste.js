// Turns pasted text into a deployment. The engine reads the text; see `book/tools/engine/src/paste.rs`.

/** @import { Ask, Deployment, Host } from "./types.js" */
import { t } from "../language.js";
import { clean } from "./cleaning.js";
import { create } from "./deployment.js";
import { withSettings } from "./edits.js";
import { place } from "./paste-zones.js";

const MAX_BYTES = 1024 * 1024;
const MAX_FILES = 100;
/** A megabyte of `redis.conf` has about 22,000 lines. A megabyte of one-letter lines would take seconds to read. */
const MAX_LINES = 50_000;

/** @typedef {{line: number, name: string, why?: string}} Note A line that was understood, or why it was ignored. */

/** @typedef {{code: string, names: string[]}} Warning Something that was assumed, or that the reader should check. */

/**
 * @typedef {object} Listed A host in the engine's answer. A text that it lacks is empty.
 * @property {string} name
 * @property {string} role
 * @property {string} address
 * @property {number} port
 * @property {string[]} config
 * @property {boolean} down
 * @property {string} zone
 * @property {string} machine
 */

/**
 * @typedef {object} Answer
 * @property {Deployment["kind"]} kind
 * @property {Listed[]} hosts
 * @property {Record<string, string>} settings
 * @property {string | null} master_name
 * @property {string[]} read
 * @property {Warning[]} warnings
 * @property {Note[]} understood
 * @property {Note[]} ignored
 */

/**
 * @typedef {object} Pasted Real addresses and names are not part of the deployment, so nothing that is made from
 * it can reveal them.
 * @property {Deployment} deployment It has no hosts if the text has only settings.
 * @property {Map<string, string>} addresses By host name.
 * @property {Map<number, string>} zoneNames The zones and machines that the text names.
 * @property {string | null} masterName The name in `sentinel monitor`.
 * @property {Warning[]} warnings
 * @property {Note[]} understood
 * @property {Note[]} ignored
 */

/** The engine has refused a text. The message gives the next step. */
export class Refusal extends Error {
    /** @param {{error: string, incomplete?: boolean}} answer */
    constructor({ error, incomplete = false }) {
        super(error);
        /** The text can be read together with another one. */
        this.isIncomplete = incomplete;
    }
}

/** Like `clean`, but throws a sentence for the reader if the text is too long. */
export function cleanWithinLimit(/** @type {string} */ text) {
    if (text.length > MAX_BYTES || new TextEncoder().encode(text).length > MAX_BYTES) {
        throw new Error(t("The text is longer than 1 MB, and was not read. Paste only the files of one deployment."));
    }
    if (text.split(/\r?\n|\r/).length > MAX_LINES) {
        throw new Error(t("The text has more than {max} lines, and was not read. Paste only the files of one deployment.", { max: MAX_LINES }));
    }
    return clean(text);
}

/**
 * Rejects with a sentence for the reader if the files are invalid, ambiguous or not enough.
 * @param {Ask} ask
 * @param {string[]} files From `clean`.
 * @param {string[][]} earlier The files of earlier pastes, the latest first.
 * @returns {Promise<Pasted>}
 */
export async function readFiles(ask, files, earlier = []) {
    if (files.length > MAX_FILES) {
        throw new Error(t("The text has more than {max} files or commands. Paste it in several parts.", { max: MAX_FILES }));
    }
    const lines = files.reduce((sum, file) => sum + file.split("\n").length, 0);
    const rest = earlier.map(paste => `\n#paste earlier\n${paste.join("\n#paste\n")}`).join("");
    const answer = await ask({ paste: [...files.slice(0, -1), files.at(-1) + rest] });
    if (answer.error) throw new Refusal(answer);
    const isShown = (/** @type {Note} */ note) => note.line <= lines;
    return toPasted({ ...answer, understood: answer.understood.filter(isShown), ignored: answer.ignored.filter(isShown) });
}

const isClusterSetting = (/** @type {string} */ name) => name.startsWith("cluster-");

/** @type {(answer: Answer) => Deployment["kind"]} */
function kindOf({ kind, hosts, settings, understood }) {
    if (hosts.length || kind !== "replication") return kind;
    // Every node has these settings, but only the operator of a cluster asks for nothing else.
    const isOff = understood.some(note => note.name === "cluster-enabled");
    return !isOff && Object.keys(settings).every(isClusterSetting) ? "cluster" : kind;
}

/** @type {(answer: Answer) => Pasted} */
function toPasted(answer) {
    const kind = kindOf(answer);
    const applies = (/** @type {string} */ name) => kind === "cluster" || !isClusterSetting(name) || name === "cluster-enabled";
    const { zones, zoneNames, warnings } = place(answer.hosts);
    const hosts = answer.hosts.map(({ name, role: described, config, down }, index) => {
        const [role, of] = described.replace("cluster ", "").split(" of ");
        return /** @type {Host} */ ({ name, role, ...of && { of }, zone: zones[index], config: config.filter(applies), ...down && { down } });
    });
    const settings = Object.entries(answer.settings).filter(([name]) => applies(name));
    /** @type {Deployment["sources"]} */
    const sources = Object.fromEntries(answer.read.filter(key => applies(key.split(" ").at(-1) ?? "")).map(key => [key, "read"]));
    const down = hosts.filter(host => host.down).map(host => host.name);
    const lacksQuorum = hosts.length > 0 && kind === "sentinel" && !sources.quorum;
    return {
        deployment: { ...withSettings(create(kind, hosts), Object.fromEntries(settings)), sources },
        addresses: new Map(answer.hosts.map(host => [host.name, endpoint(host)])),
        zoneNames,
        masterName: answer.master_name === "<name>" ? null : answer.master_name,
        warnings: [
            ...hosts.length ? [] : [{ code: `no-hosts-${kind}`, names: [] }],
            ...down.length ? [{ code: "down", names: down }] : [],
            ...lacksQuorum ? [{ code: "no-quorum", names: [] }] : [],
            ...warnings,
            ...answer.warnings,
        ],
        understood: answer.understood.filter(note => applies(note.name)),
        ignored: [...answer.ignored, ...answer.understood.filter(note => !applies(note.name)).map(note => ({ ...note, why: "no-cluster" }))],
    };
}

/** Empty unless both parts are known, because the page uses it in commands. */
function endpoint(/** @type {Listed} */ { address, port }) {
    if (!address || !port) return "";
    return address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`;
}
