// The scenarios behind the tables of the proxies' page: each host fails in turn, and returns, while a client writes.

/** @import { Host, Lan } from "./hosts.mjs" */
/** @import { Service } from "./service.mjs" */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { waitUntil } from "../agreement.mjs";
import { Connection } from "../connection.mjs";
import { Load, outageOf } from "./load.mjs";
import { ProxyDeployment, VIRTUAL_ADDRESS } from "./proxy.mjs";

/** Nothing replaces a cache server, so the test decides how long its failure lasts. */
export const CACHE_FAILURE_LASTS = 10_000;
/** `garp_master_refresh`, and time for a slow machine. */
const ANNOUNCEMENT_TIMEOUT = 2000 + 3000;

/**
 * @typedef {{host: Host, service: Service}} Victim
 * @typedef {(victim: Victim, lan: Lan) => unknown} Act
 * @typedef {{outages: number[], lostShare: number[]}} Cost For the keys of each cache server: the longest time without an
 *     acknowledged write, in seconds, and the share of the writes from before the failure that are gone.
 */

/** @type {Record<string, {strike: Act, repair: Act}>} */
const FAULTS = {
    dies: { strike: ({ host }) => host.powerOff(), repair: ({ host }) => host.boot() },
    cut: { strike: ({ host }, lan) => lan.cut([host]), repair: ({ host }, lan) => lan.heal([host]) },
    freezes: { strike: ({ service }) => service.signal("SIGSTOP"), repair: ({ service }) => service.signal("SIGCONT") },
};

/** Installs the deployment, and starts a client on a host of its own. */
async function installWithClient(/** @type {Lan} */ lan) {
    const deployment = await ProxyDeployment.install(lan);
    return { deployment, load: new Load(await lan.add("client"), await deployment.clientOptions()) };
}

/**
 * What the client sees while `failure` runs, and until the deployment has recovered.
 * @type {(deployment: ProxyDeployment, load: Load, failure: () => Promise<void>) => Promise<Cost>}
 */
async function measure(deployment, load, failure) {
    const startedAt = Date.now();
    await load.waitUntilWriting();
    const failedAt = Date.now();
    await failure();
    await waitUntil("the deployment has recovered", () => deployment.agrees());
    await load.waitUntilWriting();

    const plain = (await load.report()).plain.map(writes => writes.filter(({ at }) => at >= startedAt));
    const stored = new Set((await Promise.all(deployment.caches.map(cache => cache.run("KEYS *")))).flat());
    const earlier = plain.map(writes => writes.filter(({ acknowledged = Infinity }) => acknowledged <= failedAt));
    return {
        outages: plain.map(writes => outageOf({ plain: [writes], waiting: [] })),
        lostShare: earlier.map(writes => writes.filter(({ key }) => !stored.has(key)).length / writes.length),
    };
}

/**
 * Returns a cost for each cache server, in their order.
 * @type {(lan: Lan, fault: string) => Promise<Cost[]>}
 */
export async function failCaches(lan, fault) {
    const { deployment, load } = await installWithClient(lan);
    const { strike, repair } = FAULTS[fault];
    const costs = [];
    for (const cache of deployment.caches) {
        costs.push(await measure(deployment, load, async () => {
            await strike(cache, lan);
            await sleep(CACHE_FAILURE_LASTS);
            await repair(cache, lan);
        }));
    }
    return costs;
}

/**
 * Strikes each proxy and each balancer, and repairs it once the client writes without it. This needs IPVS.
 * @type {(lan: Lan) => Promise<(Cost & {role: string, fault: string})[]>}
 */
export async function failBehindVirtualAddress(lan) {
    const { deployment, load } = await installWithClient(lan);
    /** @type {(Cost & {role: string, fault: string})[]} */
    const costs = [];

    /** @type {(role: string, fault: string, victim: Victim, isNoticed: () => boolean) => Promise<void>} */
    async function fail(role, fault, victim, isNoticed) {
        const cost = await measure(deployment, load, async () => {
            await FAULTS[fault].strike(victim, lan);
            await waitUntil(`the failure of ${victim.host.name} is noticed`, async () => isNoticed());
            await load.waitUntilWriting();
            await FAULTS[fault].repair(victim, lan);
        });
        costs.push({ role, fault, ...cost });
    }

    // Each failure drives the client's connections to the other proxy, which is the next victim.
    for (const fault of Object.keys(FAULTS)) {
        const [active] = deployment.activeBalancers();
        for (const proxy of deployment.proxies) await fail("proxy", fault, proxy, () => active.healthyProxies() === 1);
    }
    // Each round swaps the roles. The cut has two rounds, because the higher IP address wins if both balancers claim the virtual one.
    for (const fault of ["dies", "cut", "cut"]) {
        const { active, standby } = deployment.roles();
        await fail("standby", fault, standby, () => fault === "dies" || (standby.state() !== "BACKUP" && standby.healthyProxies() === 0));
        assert.ok(active.isActive(), "the standby has taken the address");
        await fail("active", fault, active, () => standby.isActive());
    }
    return costs;
}

/**
 * Strikes the active balancer, and returns the seconds until the other one has the virtual address. This needs no IPVS.
 * @type {(lan: Lan) => Promise<number[]>}
 */
export async function moveVirtualAddress(lan) {
    const deployment = await ProxyDeployment.install(lan);
    const seconds = [];
    // Any packet puts the address into our ARP cache.
    await new Connection(`${VIRTUAL_ADDRESS}:6379`, {}).attempted;
    // keepalived repeats its announcement 5 s after a takeover. Only the last cut is too late for that to repair our cache.
    for (const fault of ["dies", "dies", "cut", "cut", "cut"]) {
        const { active, standby } = deployment.roles();
        // A balancer that is cut off keeps the address only if it still reaches a proxy.
        const island = [active.host, deployment.proxies[0].host];
        const failedAt = performance.now();
        await (fault === "dies" ? active.host.powerOff() : lan.cut(island));
        await waitUntil("the address has moved", async () => standby.isActive());
        seconds.push((performance.now() - failedAt) / 1000);

        await (fault === "dies" ? active.host.boot() : lan.heal(island));
        await waitUntil("one balancer has the address", () => deployment.agrees());
        const mac = JSON.parse(await deployment.activeBalancers()[0].host.run("ip -json link show eth0"))[0].address;
        const isAnnounced = async () => execFileSync("ip", ["neighbour", "show", VIRTUAL_ADDRESS]).includes(mac);
        await waitUntil("our ARP cache names the active balancer", isAnnounced, ANNOUNCEMENT_TIMEOUT);
    }
    return seconds;
}

/** Cuts off the standby once with the lower IP address, and once with the higher one. This needs no IPVS. */
export async function standbyStaysStandby(/** @type {Lan} */ lan) {
    const deployment = await ProxyDeployment.install(lan);
    for (let round = 0; round < 2; round++) {
        const { active, standby } = deployment.roles();
        lan.cut([standby.host]);
        await waitUntil("the standby has noticed the cut", () => standby.state() !== "BACKUP");
        lan.heal([standby.host]);
        await waitUntil("one balancer has the address", () => deployment.agrees());
        assert.ok(active.isActive(), `${standby.host.name} has taken the address`);

        await active.host.powerOff();
        await waitUntil("the address has moved", () => standby.isActive());
        await active.host.boot();
        await waitUntil("the roles are swapped", () => deployment.agrees());
    }
}
