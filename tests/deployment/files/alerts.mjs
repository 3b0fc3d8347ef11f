// One Prometheus watches the Sentinel group and the cluster: first in health, then in a planned failover, and then under faults.

/** @import { Fault } from "./alerts-faults.mjs" */
/** @import { Lan } from "./hosts.mjs" */
import assert from "node:assert/strict";
import { waitUntil } from "../agreement.mjs";
import { clusterFaults, sentinelFaults } from "./alerts-faults.mjs";
import { Monitor } from "./alerts-monitor.mjs";
import { ClusterDeployment } from "./cluster.mjs";
import { Load } from "./load.mjs";
import { SentinelDeployment } from "./sentinel.mjs";

/** Twice the longest `for` of the rules. */
const ALERT_TIMEOUT = 240_000;

/** @type {(labels: Record<string, string>) => string} */
const selector = labels => `ALERTS{${Object.entries(labels).map(([name, value]) => `${name}="${value}"`)}}`;

/** Waits until no alert is even pending, and fails if one has ever fired. A rule that is wrongly true stays pending until it fires. */
async function assertQuiet(/** @type {Monitor} */ monitor, /** @type {string} */ when) {
    await monitor.waitUntilUpToDate();
    await waitUntil(`no alert is pending ${when}`, async () => {
        const pending = await monitor.query("ALERTS");
        assert.deepEqual(await monitor.query('count_over_time(ALERTS{alertstate="firing"}[1h])'), [], `an alert has fired ${when}`);
        return pending.length === 0;
    }, ALERT_TIMEOUT);
}

/** A misspelt metric is not an error in PromQL, and one that is joined by `or` could go unnoticed. */
async function assertMetricsExist(/** @type {Monitor} */ monitor) {
    for (const { name, query, lastError } of await monitor.rules()) {
        assert.ifError(lastError);
        for (const metric of query.match(/\bredis_\w+/g) ?? []) assert.ok((await monitor.query(metric)).length, `${name}: no ${metric}`);
    }
}

async function failOverSentinel(/** @type {SentinelDeployment} */ deployment) {
    await waitUntil("a sentinel accepts the failover", async () => await deployment.sentinels[0].query("SENTINEL FAILOVER shop") === "OK");
    await waitUntil("the master is replaced", async () => !await deployment.members[0].isMaster().catch(() => true));
    await waitUntil("the sentinels agree", () => deployment.agrees());
}

async function failOverClusterAndBack(/** @type {ClusterDeployment} */ deployment, /** @type {Monitor} */ monitor) {
    await deployment.failOverTo(deployment.members[3]);
    await waitUntil("Prometheus has seen the failover", async () => (await monitor.query(selector({ alertname: "ClusterMastersInOneRack" }))).length > 0);
    await deployment.failBack();
}

/** @typedef {{alert: string, fault: string, seconds: number}} Firing `seconds` count from the start of the fault. */

/**
 * Causes each fault in turn, and waits for its alerts.
 * @type {(monitor: Monitor, faults: Fault[]) => Promise<Firing[]>}
 */
async function strikeInTurn(monitor, faults) {
    const firings = [];
    for (const { title, alerts, strike } of faults) {
        const isFiring = async (/** @type {Record<string, string>} */ labels) => (await monitor.query(selector({ ...labels, alertstate: "firing" }))).length > 0;
        for (const labels of alerts) await waitUntil(`${selector(labels)} is silent before ${title}`, async () => !await isFiring(labels));
        const start = performance.now();
        await strike();
        firings.push(...await Promise.all(alerts.map(async labels => {
            await waitUntil(`${selector(labels)} fires when ${title}`, () => isFiring(labels), ALERT_TIMEOUT);
            return { alert: labels.alertname, fault: title, seconds: Math.round((performance.now() - start) / 1000) };
        })));
    }
    return firings;
}

/** @returns {Promise<{rules: string[], firings: Firing[]}>} */
export async function watchDeployments(/** @type {Lan} */ lan) {
    const [group, cluster] = await Promise.all([SentinelDeployment.install(lan), ClusterDeployment.install(lan)]);
    const clientHost = await lan.add("client");
    const loads = [new Load(clientHost, await group.clientOptions()), new Load(clientHost, await cluster.clientOptions())];
    const addresses = Object.fromEntries(lan.hosts.map(({ name, address }) => [`host ${name.replace("host-", "")}`, address]));
    const monitor = new Monitor(await lan.add("monitor"), addresses);
    const servers = [...group.members, ...group.sentinels, ...cluster.members];

    await monitor.waitUntilScraping(servers.length);
    await Promise.all(loads.map(load => load.waitUntilWriting()));
    await assertQuiet(monitor, "in a healthy run");
    await assertMetricsExist(monitor);

    await Promise.all([failOverSentinel(group), failOverClusterAndBack(cluster, monitor)]);
    await Promise.all(loads.map(load => load.waitUntilWriting()));
    await assertQuiet(monitor, "after a planned failover");

    const firings = await Promise.all([strikeInTurn(monitor, await sentinelFaults(group)), strikeInTurn(monitor, clusterFaults(cluster))]);
    firings.push(await strikeInTurn(monitor, [{
        title: "the exporter crashes",
        alerts: [{ alertname: "RedisDown", instance: cluster.members[1].endpoint }],
        strike: () => monitor.crashExporter(),
    }]));
    return { rules: (await monitor.rules()).map(rule => rule.name), firings: firings.flat() };
}
