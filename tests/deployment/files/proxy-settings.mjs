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

export async function unfilledPasswordStartsNothing(/** @type {Lan} */ lan) {
    const host = await lan.add("host");
    const values = { "node password": "{{node password}}", "this host": host.address, "cache 1": "10.0.0.1", "cache 2": "10.0.0.2", "cache 3": "10.0.0.3" };
    host.write("/etc/redis/redis.conf", fill(template("proxy/redis.conf"), values));
    host.write("/etc/nutcracker/nutcracker.yml", fill(template("proxy/nutcracker.yml"), values));
    // A program that starts is stopped by `timeout`, with the exit code 124.
    await assert.rejects(host.run("timeout 20 redis-server /etc/redis/redis.conf"), { code: 1, stderr: /requirepass/ });
    await assert.rejects(host.run("timeout 20 nutcracker --output=/run/log"), { code: 1 });
    assert.match(await host.run("cat /run/log"), /conf/);
}
