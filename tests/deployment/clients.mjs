// Clients with the rules and timeouts of the simulated ones: `schedules/client.rs`, `schedules/discovery.rs`
// and `clusters/client.rs` in `solutions/runtime/sim/src/nodes`.

/** @import { Login, Reply } from "./connection.mjs" */
import { setTimeout as sleep } from "node:timers/promises";
import { Connection } from "./connection.mjs";
import { MASTER_NAME } from "./servers.mjs";

const RECONNECT_DELAY = 500;
const RESUBSCRIBE_DELAY = 1000;
const CLUSTER_TIMEOUT = 500;
const CLUSTER_RETRY_DELAY = 50;
const CLUSTER_RETRIES = 16;
const WAIT_TIMEOUT = 1000;

async function confirm(/** @type {Connection} */ connection, /** @type {number} */ replicas) {
    return await connection.within(2 * WAIT_TIMEOUT, connection.send(`WAIT ${replicas} ${WAIT_TIMEOUT}`)) >= replicas;
}

/** Starts at one node, and follows `+switch-master`. It has no timeout, and does not wait for earlier replies. */
export class SentinelClient {
    tag = "";
    isReady = true;
    #login;
    #sentinelLogin;
    #master;
    #connection;
    #hasDiscovered = false;

    /**
     * @param {Login} login
     * @param {string} master
     * @param {string[]} sentinels
     * @param {Login} sentinelLogin
     */
    constructor(login, master, sentinels, sentinelLogin = login) {
        this.#login = login;
        this.#sentinelLogin = sentinelLogin;
        this.#master = master;
        this.#connection = this.#connect();
        this.started = this.#connection.attempted;
        sentinels.forEach(sentinel => this.#subscribe(sentinel));
    }

    set(/** @type {string} */ key) {
        return this.#connection.send(`SET ${key} 1`);
    }

    /** Whether so many replicas have the last write. Call this as soon as that write is acknowledged, so that both use one connection. */
    confirm(/** @type {number} */ replicas) {
        return confirm(this.#connection, replicas);
    }

    #connect() {
        const connection = new Connection(this.#master, this.#login);
        connection.closed.then(() => sleep(RECONNECT_DELAY)).then(() => {
            if (this.#connection === connection) this.#connection = this.#connect();
        });
        return connection;
    }

    #follow(/** @type {string} */ master) {
        this.#hasDiscovered = true;
        if (master === this.#master) return;
        this.#master = master;
        this.#connection.close();
        this.#connection = this.#connect();
    }

    async #subscribe(/** @type {string} */ sentinel) {
        for (;;) {
            const connection = new Connection(sentinel, this.#sentinelLogin);
            // The message is: name, old address, old port, new address, new port.
            connection.onMessage = ([, , message]) => this.#follow(message.split(" ").slice(3).join(":"));
            await connection.attempted;
            const answer = connection.send(`SENTINEL get-master-addr-by-name ${MASTER_NAME}`);
            connection.send("SUBSCRIBE +switch-master");
            const reply = await answer;
            // A sentinel that has just restarted may be out of date.
            if (Array.isArray(reply) && !(this.#hasDiscovered && this.#connection.isOpen)) this.#follow(reply.join(":"));
            await connection.closed;
            await sleep(RESUBSCRIBE_DELAY);
        }
    }
}

/** Writes to one slot, one command at a time, and reloads its slot table after any failure. */
export class ClusterClient {
    isReady = true;
    #login;
    #nodes;
    #slot;
    #master = "";
    #lastNode = "";
    #isStale = true;
    /** @type {Map<string, Connection>} */
    #connections = new Map();

    /**
     * @param {Login} login
     * @param {string[]} nodes
     * @param {{tag: string, slot: number}} shard
     */
    constructor(login, nodes, { tag, slot }) {
        this.#login = login;
        this.#nodes = nodes;
        this.#slot = slot;
        this.tag = tag;
        this.started = this.#refresh();
    }

    async set(/** @type {string} */ key) {
        this.isReady = false;
        await this.#refresh();
        const reply = await this.#route(`SET ${key} 1`);
        this.isReady = true;
        return reply;
    }

    /** Like `SentinelClient.confirm`. */
    confirm(/** @type {number} */ replicas) {
        return confirm(/** @type {Connection} */ (this.#connections.get(this.#lastNode)), replicas);
    }

    async #refresh() {
        while (this.#isStale) {
            const node = this.#nodes[Math.floor(Math.random() * this.#nodes.length)];
            const { reply } = await this.#send(node, "CLUSTER SLOTS");
            if (!Array.isArray(reply)) continue;
            const range = reply.find(([first, last]) => first <= this.#slot && this.#slot <= last);
            // This node knows no owner of the slot at the moment, so ask again.
            if (!range) continue;
            const [, , [host, port]] = range;
            this.#master = `${host}:${port}`;
            this.#isStale = false;
        }
    }

    /** @returns {Promise<Reply>} */
    async #route(/** @type {string} */ command) {
        for (let retries = 0, node = this.#master; ; retries++) {
            const { wasSent, reply } = await this.#send(node, command);
            if (reply === "OK") return reply;
            this.#isStale = true;
            // An unanswered write may have been applied, so it is not repeated.
            if (retries === CLUSTER_RETRIES || (wasSent && !reply)) return reply;
            const moved = reply?.message.match(/^MOVED \d+ (.+)/);
            if (moved) {
                node = moved[1];
                continue;
            }
            if (!wasSent) node = this.#nodes[(this.#nodes.indexOf(node) + 1) % this.#nodes.length];
            await sleep(CLUSTER_RETRY_DELAY);
        }
    }

    async #send(/** @type {string} */ node, /** @type {string} */ command) {
        this.#lastNode = node;
        let connection = this.#connections.get(node);
        if (!connection?.isOpen) {
            connection = new Connection(node, this.#login);
            this.#connections.set(node, connection);
            await connection.within(CLUSTER_TIMEOUT, connection.attempted);
        }
        return { wasSent: connection.isOpen, reply: await connection.within(CLUSTER_TIMEOUT, connection.send(command)) };
    }
}
