// Programs on the loopback interface, which run until their test ends.

/** @import { TestContext } from "node:test" */
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";

/** Names and programs. The newer two are optional. */
export const SERVERS = [["Redis 7.0", "redis-server"], ["Redis 8", process.env.HA_NEW_REDIS_SERVER], ["Valkey 9", process.env.HA_VALKEY_SERVER]];

/**
 * Skips the test if a program is missing. In CI, only a server that is not configured may be.
 * @type {(t: TestContext, ...programs: (string | undefined)[]) => boolean}
 */
export function isInstalled(t, ...programs) {
    const missing = programs.filter(program => !program || spawnSync(program, ["--version"]).error);
    assert.ok(!missing.some(Boolean) || process.env.HA_REQUIRE_REDIS !== "1", `${missing} is missing`);
    if (missing.length) t.skip(`SKIPPED ${t.name}: ${missing[0] ?? "the server"} is missing`);
    return !missing.length;
}

/**
 * The lines that put a server into cluster mode. The server is asked whether it has the directive that Redis 8.12 needs: with
 * port 0, it exits after reading its settings.
 * @type {(program: string) => string[]}
 */
export function clusterLines(program) {
    const { stdout } = spawnSync(program, ["--port", "0", "--cluster-bus-port-protected-mode", "no"], { encoding: "utf8" });
    const hasDirective = stdout.includes("Configured to not listen anywhere");
    return hasDirective ? ["cluster-enabled yes", "cluster-bus-port-protected-mode no"] : ["cluster-enabled yes"];
}

export function temporaryFolder(/** @type {TestContext} */ t) {
    const folder = mkdtempSync(join(tmpdir(), "ha-local-"));
    t.after(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
    return folder;
}

/**
 * Starts a program, and returns a function that waits until it has printed a line that matches.
 * @type {(t: TestContext, program: string, args: string[]) => (pattern: RegExp) => Promise<void>}
 */
export function startProgram(t, program, args) {
    const child = spawn(program, args, { stdio: ["ignore", "pipe", "ignore"] });
    const exited = once(child, "exit");
    t.after(() => {
        child.kill("SIGKILL");
        return exited;
    });
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    return async pattern => {
        for (let line = await lines.next(); !pattern.test(line.value ?? ""); line = await lines.next()) {
            assert.ok(!line.done, `${program} has ended without printing ${pattern}`);
        }
    };
}

/**
 * Starts a node, or with `["--sentinel"]` a sentinel, and waits until it runs.
 * @param {TestContext} t
 * @param {string} program
 * @param {number} port
 * @param {string[]} lines
 * @param {string[]} mode
 */
export async function startServer(t, program, port, lines = [], mode = []) {
    const folder = mkdtempSync(join(tmpdir(), "ha-local-"));
    const file = join(folder, "server.conf");
    writeFileSync(file, ["bind 127.0.0.1", `port ${port}`, `dir ${folder}`, ...lines].join("\n"));
    const logs = startProgram(t, program, [file, ...mode]);
    // Hooks run in this order, so the server is gone before its folder is.
    t.after(() => rmSync(folder, { recursive: true, maxRetries: 5 }));
    await logs(/Ready to accept|\+monitor/);
    return { logs, config: () => readFileSync(file, "utf8") };
}

/** @type {(port: number, command: string, options?: string[]) => string} */
export const reply = (port, command, options = []) =>
    execFileSync("redis-cli", [...options, "-p", String(port), ...command.split(" ")], { encoding: "utf8" });
