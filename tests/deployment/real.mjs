// Real servers in place of the engine: each request becomes a trial, in namespaces of its own.

/** @import { Ask } from "../../book/src/play/deployment/types.js" */
import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { promisify } from "node:util";

/** The arguments of `unshare` for a private network, and for processes that cannot outlive the first one. */
const NAMESPACES = [...process.getuid?.() === 0 ? [] : ["--map-root-user"], "--net", "--pid", "--mount-proc", "--kill-child"];
const TRIAL = join(import.meta.dirname, "trial.mjs");

/** @type {Ask} The answer also has the `log` of all servers. */
export const real = request => inNamespaces(TRIAL, request);

/**
 * Runs a script in new namespaces. It gets the request as JSON in its argument, and prints its answer as JSON.
 * @type {(script: string, request: unknown) => Promise<any>}
 */
export async function inNamespaces(script, request) {
    // Linux divides the processors among sessions. In its own session, a trial stays on time on a loaded machine.
    const command = ["setsid", process.execPath, script, JSON.stringify(request)];
    const { stdout } = await promisify(execFile)("unshare", [...NAMESPACES, ...command], { maxBuffer: Infinity });
    return JSON.parse(stdout);
}

/** Why real servers cannot run here, or `null`. */
export function missingRequirement() {
    const version = spawnSync("redis-server", ["--version"], { encoding: "utf8" });
    if (!version.stdout?.includes(" v=7.0.")) return "redis-server 7.0 not found";
    const { status } = spawnSync("unshare", [...NAMESPACES, "ip", "link", "add", "type", "veth"]);
    return status === 0 ? null : "no network namespace: it needs Linux, `unshare`, `ip`, and root or user namespaces";
}
