// The proxies of `book/deploy` survive each failure, at no more than the cost that their page states:
// `node --test tests/deployment/files/proxy.test.mjs`. With `HA_RECORD=1`, it also writes the page's tables.

import assert from "node:assert/strict";
import { join } from "node:path";
import process from "node:process";
import { after, describe, test } from "node:test";
import { SERVERS } from "../local.mjs";
import { recordCosts } from "./proxy-costs.mjs";
import { CACHE_FAILURE_LASTS } from "./proxy-failures.mjs";
import { hasIpvs } from "./proxy.mjs";
import { canRun, runScenario } from "./scenario.mjs";

const FAILURES = join(import.meta.dirname, "proxy-failures.mjs");
const SETTINGS = join(import.meta.dirname, "proxy-settings.mjs");

/** All limits are in seconds. Each includes time for a slow machine. */
const UNNOTICED = 3;
/** Three missed advertisements and a part of a fourth. */
const TAKEOVER = 3.6;
/** The interval of the health checks, and their timeout. */
const REMOVAL = 2 + 2;
/** A client's timeout, and its next connection. */
const RECONNECT = 2 + UNNOTICED;

const CACHE_ROWS = { dies: "A cache server loses power for 10 s", cut: "It is cut off for 10 s", freezes: "It freezes for 10 s" };
const LVS_ROWS = {
    "proxy dies": "A proxy loses power",
    "proxy cut": "A proxy is cut off",
    "proxy freezes": "A proxy freezes",
    "active dies": "The active balancer loses power",
    "active cut": "The active balancer is cut off",
    "standby dies": "The standby balancer loses power",
    "standby cut": "The standby balancer is cut off",
};
const SETTING_TESTS = {
    proxiesAgree: "requests to a frozen server time out, and both proxies agree afterwards",
    passwordIsRequired: "no server or proxy serves a client without the password",
    timedOutWriteArrivesLate: "a write that timed out can overwrite a later one",
};

/** Runs `body` if this machine has what the deployment needs. */
function check(name, server, body) {
    test(name, { timeout: 1_200_000 }, async t => {
        if (canRun(t, server, "nutcracker", "keepalived", "ipvsadm")) await body(t);
    });
}

// The scenarios mostly wait for timers, so several run at once.
describe("the shipped files of the proxies", { concurrency: 5 }, () => {
    const emptyRows = labels => new Map(Object.values(labels).map(label => [label, []]));
    const [cacheRows, lvsRows] = [emptyRows(CACHE_ROWS), emptyRows(LVS_ROWS)];
    after(() => {
        recordCosts("deploy-proxy", "What a cache server's failure costs", cacheRows);
        recordCosts("deploy-proxy-lvs", "What the failure of a proxy or a balancer costs", lvsRows);
    });

    for (const [name, server] of SERVERS) {
        for (const [fault, label] of Object.entries(CACHE_ROWS)) {
            check(`${name}: only its own keys fail when a cache server fails (${fault})`, server, async t => {
                const costs = await runScenario(server, FAILURES, "failCaches", fault);
                t.diagnostic(JSON.stringify(costs));
                cacheRows.get(label).push(...costs);
                for (const [victim, { outages, lostShare }] of costs.entries()) {
                    assert.ok(outages[victim] > CACHE_FAILURE_LASTS / 1000 - 1, "another server has taken the victim's keys");
                    assert.ok(outages[victim] <= CACHE_FAILURE_LASTS / 1000 + RECONNECT, "the victim's keys have recovered late");
                    assert.ok(Math.max(...outages.toSpliced(victim, 1)) <= UNNOTICED, "the other servers' keys have failed");
                    assert.deepEqual(lostShare, [0, 0, 0].with(victim, fault === "dies" ? 1 : 0));
                }
            });
        }

        check(`${name}: LVS serves through the failure of each proxy and balancer`, server, async t => {
            if (!hasIpvs()) {
                process.stderr.write(`SKIPPED ${t.name}: it needs root and a kernel with IPVS\n`);
                return t.skip();
            }
            const costs = await runScenario(server, FAILURES, "failBehindVirtualAddress");
            t.diagnostic(JSON.stringify(costs));
            costs.forEach(cost => lvsRows.get(LVS_ROWS[`${cost.role} ${cost.fault}`]).push(cost));
            for (const cost of costs) {
                const outage = Math.max(...cost.outages);
                const detection = { proxy: REMOVAL, active: TAKEOVER, standby: 0 }[cost.role];
                assert.ok(outage <= detection + RECONNECT, `the client has waited too long: ${JSON.stringify(cost)}`);
                assert.ok(cost.role === "standby" || outage >= 1, `the client has not used the victim: ${JSON.stringify(cost)}`);
                assert.deepEqual(cost.lostShare, [0, 0, 0]);
            }
        });

        for (const [scenario, title] of Object.entries(SETTING_TESTS)) check(`${name}: ${title}`, server, () => runScenario(server, SETTINGS, scenario));
    }

    const [[, server]] = SERVERS;
    check("the statistics port is private", server, () => runScenario(server, SETTINGS, "statisticsArePrivate"));
    check("no proxy answers ARP for the virtual address", server, () => runScenario(server, SETTINGS, "proxiesIgnoreArp"));
    check("a proxy serves 2,000 clients", server, () => runScenario(server, SETTINGS, "proxyServesManyClients"));
    check("similar keys are spread over the servers", server, () => runScenario(server, SETTINGS, "keysAreSpread"));
    check("an unsupported command closes the connection", server, () => runScenario(server, SETTINGS, "unsupportedCommandsCloseConnection"));
    check("a standby that was cut off leaves the address where it is", server, () => runScenario(server, FAILURES, "standbyStaysStandby"));
    check("the virtual address moves to the standby balancer", server, async t => {
        const seconds = await runScenario(server, FAILURES, "moveVirtualAddress");
        t.diagnostic(JSON.stringify(seconds));
        assert.ok(Math.max(...seconds) <= TAKEOVER + UNNOTICED);
    });
});
