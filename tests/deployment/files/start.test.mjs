// Each server's file in `book/deploy` starts it, unless a password is not filled in: `node --test tests/deployment/files/start.test.mjs`.
// This takes seconds, so each push runs it.

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { SERVERS } from "../local.mjs";
import { canRun, runScenario } from "./scenario.mjs";

const node = (...files) => ({ files, path: "/etc/redis/redis.conf", command: ["redis-server", "/etc/redis/redis.conf"], port: 6379 });
const STARTS = [
    node("sentinel/redis.conf", "sentinel/replica.conf"),
    {
        files: ["sentinel/sentinel.conf"],
        path: "/etc/redis/sentinel.conf",
        command: ["redis-server", "/etc/redis/sentinel.conf", "--sentinel"],
        port: 26379,
    },
    node("cluster/redis.conf"),
    node("proxy/redis.conf"),
];

describe("a server starts only with its passwords, and then requires one", { concurrency: 4 }, () => {
    for (const [name, server] of SERVERS) {
        for (const start of STARTS) {
            test(`${name}: ${start.files[0]}`, { timeout: 120_000 }, async t => {
                if (!canRun(t, server, "openssl")) return;
                const seen = await runScenario(server, join(import.meta.dirname, "starting.mjs"), "startFile", start);
                assert.deepEqual(new Set(seen.exitCodes), new Set([1]));
                assert.match(seen.withoutPassword, /NOAUTH/);
                assert.match(seen.withEmptyPasswords, /DENIED/);
            });
        }
    }

    test("Twemproxy: proxy/nutcracker.yml", { timeout: 120_000 }, async t => {
        const [[, server]] = SERVERS;
        if (canRun(t, "nutcracker")) await runScenario(server, join(import.meta.dirname, "proxy-settings.mjs"), "proxyStartsOnlyWithPassword");
    });
});
