// Reads texts as the page does, and puts the results into a form that is easy to compare.
import { readFileSync } from "node:fs";

import { sentence } from "../../../../src/play/deployment/paste-warnings.js";
import { cleanWithinLimit, readFiles } from "../../../../src/play/deployment/paste.js";
import { ask } from "./engine.mjs";

export const sample = name => readFileSync(new URL(`pastes/${name}.txt`, import.meta.url), "utf8");

export async function read(text) {
    const pasted = await readFiles(ask, cleanWithinLimit(text).files);
    // Throws if a warning has no sentence.
    pasted.warnings.forEach(sentence);
    return pasted;
}

/** One line for each host. A question mark follows what is assumed. */
export function hostsOf({ deployment: { hosts, sources } }) {
    const mark = key => sources[key] ? "" : "?";
    return hosts.map(({ name, of, zone, down, config = [] }) => [
        name + mark(name),
        ...of ? [`of ${of}`] : [],
        `zone ${zone}${mark(`${name} zone`)}`,
        ...down ? ["down"] : [],
        ...config.map(line => line + mark(`${name} ${line.split(" ")[0]}`)),
    ].join(", "));
}

/** The settings that are marked as read. */
export function settingsOf({ deployment: { settings, sources } }) {
    return Object.fromEntries(Object.entries(settings).filter(([name]) => sources[name] === "read"));
}

export const warningsOf = ({ warnings }) => warnings.map(({ code }) => code);
