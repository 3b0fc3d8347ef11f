// The style sheets of scenes, experiments, forks and riddles.

import { make } from "./dom.js";

let sheets = null;

/** Loads them, once for a page, and any `extra` sheets that only the caller needs. */
export function styles(...extra) {
    const load = file => new Promise(done => {
        document.head.append(make("link", { rel: "stylesheet", href: new URL(file, import.meta.url), onload: done, onerror: done }));
    });
    sheets ??= Promise.all(["play.css", "fork.css"].map(load));
    return Promise.all([sheets, ...extra.map(load)]);
}
