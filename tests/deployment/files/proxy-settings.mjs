// Scenarios that each depend on one setting of `book/deploy/proxy`.

/** @import { Lan } from "./hosts.mjs" */
import assert from "node:assert/strict";
import { waitUntil } from "../agreement.mjs";
import { Connection, Observer } from "../connection.mjs";
import { LOGIN, ProxyDeployment, VIRTUAL_ADDRESS } from "./proxy.mjs";
import { fill, template } from "./templates.mjs";

/** More than the failures after which Twemproxy ejects a server, if ejection is on. */
const ATTEMPTS = 5;

/** Only the first proxy uses a server while it is frozen. With ejection, it would write `new` elsewhere, and the second would read `old`. */
export async function proxiesAgree(/** @type {Lan} */ lan) {
    const deployment = await ProxyDeployment.install(lan);
    const { caches: [cache], proxies: [first, second] } = deployment;
    const [key] = await deployment.tags();
    await first.run(`SET ${key} old`);

    cache.service.signal("SIGSTOP");
    const replies = [];
    while (replies.length < ATTEMPTS) replies.push(await first.query(`GET ${key}`));
    cache.service.signal("SIGCONT");

    await waitUntil("the first proxy writes", async () => await first.query(`SET ${key} new`) === "OK");
    assert.deepEqual([await first.run(`GET ${key}`), await second.run(`GET ${key}`)], ["new", "new"]);
    replies.forEach(reply => assert.match(String(reply), /timed out/));
}

export async function passwordIsRequired(/** @type {Lan} */ lan) {
    const deployment = await ProxyDeployment.install(lan);
    const endpoints = new Set([deployment.endpoint, ...[...deployment.caches, ...deployment.proxies].map(server => server.endpoint)]);
    for (const endpoint of endpoints) {
        for (const login of [{}, { password: "wrong" }]) {
            const stranger = new Observer(endpoint, login);
            for (const command of ["GET a", "SET a 1", "MGET a b c", "MSET a 1 b 2", "DEL a b c"]) {
                assert.match(String(await stranger.query(command)), /NOAUTH/, `${endpoint}: ${command}`);
            }
        }
        assert.equal(await new Observer(endpoint, LOGIN).run("GET a"), null);
    }
}

export async function statisticsArePrivate(/** @type {Lan} */ lan) {
    const { proxies: [{ host }] } = await ProxyDeployment.install(lan);
    assert.match(await host.run("ss --listening --tcp --numeric"), /:22222/);
    const connection = new Connection(`${host.address}:22222`, {});
    await connection.attempted;
    assert.equal(connection.isOpen, false);
}

/** If a proxy answered ARP for the virtual address, clients would bypass the balancers, and stay with that proxy when it dies. */
export async function proxiesIgnoreArp(/** @type {Lan} */ lan) {
    const deployment = await ProxyDeployment.install(lan);
    for (const { host } of deployment.proxies) assert.match(await host.run("ip address show lo"), new RegExp(VIRTUAL_ADDRESS));
    await Promise.all(deployment.balancers.map(({ host }) => host.powerOff()));
    assert.equal(await new Observer(`${VIRTUAL_ADDRESS}:6379`, LOGIN).query("PING"), undefined);
}

/** Twemproxy refuses an empty password too, unlike the servers of `starting.mjs`. This needs no keepalived. */
export async function proxyStartsOnlyWithPassword(/** @type {Lan} */ lan) {
    const host = await lan.add("proxy");
    const text = template("proxy/nutcracker.yml");
    const caches = { "cache 1": "10.0.0.2", "cache 2": "10.0.0.3", "cache 3": "10.0.0.4" };
    for (const password of ["{{node password}}", '""']) {
        host.write("/etc/nutcracker/nutcracker.yml", fill(text, { ...caches, "node password": password }));
        await assert.rejects(host.run("timeout 10 nutcracker --output=/run/log"), { code: 1, stderr: /syntax is invalid/ });
    }
    host.write("/etc/nutcracker/nutcracker.yml", fill(text, caches));
    host.start(["nutcracker", "--output=/run/log"]);
    const stranger = new Observer(`${host.address}:6379`, {});
    await waitUntil("the proxy asks for the password", async () => /NOAUTH/.test(await stranger.query("PING")), 20_000);
}

export async function proxyServesManyClients(/** @type {Lan} */ lan) {
    const { proxies: [{ endpoint }] } = await ProxyDeployment.install(lan);
    // Each observer keeps its connection open.
    for (let client = 1; client <= 2000; client++) assert.equal(await new Observer(endpoint, LOGIN).query("PING"), "PONG", `client ${client}`);
}

/** The page sizes the servers for the largest share. The default hash gives the small set to one server. */
export async function keysAreSpread(/** @type {Lan} */ lan) {
    const { caches, proxies: [proxy] } = await ProxyDeployment.install(lan);
    for (const [prefix, count, largestShare] of /** @type {const} */ ([["user:", 9000, 0.37], ["order:", 100, 0.5]])) {
        await proxy.run(`MSET ${Array.from({ length: count }, (_, index) => `${prefix}${index} 1`).join(" ")}`);
        const counts = await Promise.all(caches.map(async cache => (await cache.run(`KEYS ${prefix}*`)).length));
        assert.ok(Math.max(...counts) <= count * largestShare, `the servers have ${counts.join(", ")} keys`);
    }
}

export async function unsupportedCommandsCloseConnection(/** @type {Lan} */ lan) {
    const { proxies: [proxy] } = await ProxyDeployment.install(lan);
    for (const command of ["HELLO 3", "CLIENT SETINFO LIB-NAME shop", `AUTH default ${LOGIN.password}`, "SELECT 0", "MULTI", "INFO", "SCAN 0"]) {
        const connection = new Connection(proxy.endpoint, LOGIN);
        await connection.attempted;
        assert.equal(await connection.send("PING"), "PONG");
        assert.equal(await connection.send(command), undefined, command);
    }
}

/** The proxy closes its connection after the timeout, but its kernel keeps retransmitting the request. */
export async function timedOutWriteArrivesLate(/** @type {Lan} */ lan) {
    const deployment = await ProxyDeployment.install(lan);
    const { caches: [cache], proxies: [proxy] } = deployment;
    const [key] = await deployment.tags();

    lan.cut([cache.host]);
    assert.match(String(await proxy.query(`SET ${key} old EX 600`)), /timed out/);
    // After four retransmissions, the next one is over 3 s away, which leaves time for the second write.
    const closedSockets = () => proxy.host.run(`ss --tcp --info state fin-wait-1 dst ${cache.host.address}`);
    await waitUntil("the closed connection has retransmitted four times", async () => /backoff:[4-9]/.test(await closedSockets()), 20_000);
    lan.heal([cache.host]);

    await proxy.run(`SET ${key} new`);
    await waitUntil("the old value has replaced the new one", async () => await proxy.run(`GET ${key}`) === "old", 20_000);
    assert.ok(await proxy.run(`TTL ${key}`) > 0);
}
