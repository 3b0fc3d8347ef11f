// Runs a function of a test in namespaces of its own, with a new `Lan`. As a script, this is the first process of those namespaces.

import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import process from "node:process";
import { isInstalled } from "../local.mjs";
import { inNamespaces, missingRequirement } from "../real.mjs";
import { Lan } from "./hosts.mjs";

/**
 * Calls the export `name` of a module with a `Lan` and `args`, and returns its result. If it throws, the error has the hosts' logs.
 * On the hosts, `redis-server` is the program `server`, and `redis-cli` is the client beside that.
 * @type {(server: string, module: string, name: string, ...args: unknown[]) => Promise<any>}
 */
export async function runScenario(server, module, name, ...args) {
    const { result, error } = await inNamespaces(import.meta.filename, { server, module, name, args });
    if (error) throw new Error(error);
    return result;
}

/**
 * Skips the test unless this machine has namespaces and these programs. CI lists each such skip.
 * @type {(t: import("node:test").TestContext, ...programs: (string | undefined)[]) => boolean}
 */
export function canRun(t, ...programs) {
    const missing = missingRequirement();
    if (!missing) return isInstalled(t, ...programs);
    t.skip(`SKIPPED ${t.name}: ${missing}`);
    return false;
}

/** Puts a newer server and its client on the `PATH`, under Redis's names. */
function useServer(/** @type {string} */ server, /** @type {string} */ folder) {
    if (!existsSync(server)) return;
    mkdirSync(folder);
    symlinkSync(server, join(folder, "redis-server"));
    symlinkSync(join(server, "..", basename(server).replace("server", "cli")), join(folder, "redis-cli"));
    process.env.PATH = `${folder}:${process.env.PATH}`;
}

async function main() {
    const { server, module, name, args } = JSON.parse(process.argv[2]);
    // The files are in memory, because a busy disk stalls a server in `fsync`.
    const folder = mkdtempSync("/dev/shm/ha-trial-");
    process.on("exit", () => rmSync(folder, { recursive: true, maxRetries: 5 }));
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(1));
    process.stdin.on("end", () => process.exit(1)).resume();
    useServer(server, join(folder, "bin"));

    const lan = new Lan(folder);
    let answer;
    try {
        answer = { result: await (await import(module))[name](lan, ...args) };
    } catch (error) {
        const { stack, stdout = "" } = /** @type {Error & {stdout?: string}} */ (error);
        answer = { error: [stack, stdout, ...lan.hosts.map(host => `--- ${host.name} (${host.address})\n${host.log()}`)].join("\n") };
    }
    process.stdout.write(JSON.stringify(answer), () => process.exit(0));
}

if (import.meta.main) main();
