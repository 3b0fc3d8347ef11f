// Engines for tests in Node.js.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { execPath } from "node:process";
import { createInterface } from "node:readline";

import { pool } from "../../../../src/play/deployment/runner.js";

const path = relative => join(import.meta.dirname, relative);

/** Starts a program that answers each line of JSON with another. It takes one request at a time. */
export function start(program, args = []) {
    const child = spawn(program, args);
    const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    // Only a pending request keeps the test running. The engine exits when its input closes.
    for (const handle of [child, child.stdin, child.stdout, child.stderr]) handle.unref();
    return async request => {
        child.stdin.write(`${JSON.stringify({ version: 1, ...request })}\n`);
        child.stdout.ref();
        const { value } = await answers.next();
        child.stdout.unref();
        return JSON.parse(value);
    };
}

/** The page's WebAssembly engine. */
export const ask = pool([start(execPath, [path("../../../engine/tests/play/engine.mjs"), path("../../../../src/play/engine.wasm")])]);
