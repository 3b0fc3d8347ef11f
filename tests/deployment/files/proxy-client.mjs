// The client of a proxy, which knows one address and nothing about the servers behind it.

/** @import { Login } from "../connection.mjs" */
import { Connection } from "../connection.mjs";

/** Longer than the proxy's own timeout, so that the proxy's error arrives first. */
const TIMEOUT = 1000;

/** Writes keys with one hash tag, one command at a time. After a timeout, it opens a new connection. */
export class ProxyClient {
    isReady = true;
    started = Promise.resolve();
    /** @type {Connection | undefined} */
    #connection;
    #login;
    #endpoint;

    /** @param {Login} login @param {string} endpoint @param {string} tag */
    constructor(login, endpoint, tag) {
        this.#login = login;
        this.#endpoint = endpoint;
        this.tag = tag;
    }

    async set(/** @type {string} */ key) {
        this.isReady = false;
        if (!this.#connection?.isOpen) this.#connection = new Connection(this.#endpoint, this.#login);
        const connection = this.#connection;
        const reply = await connection.within(TIMEOUT, connection.attempted.then(() => connection.send(`SET ${key} 1`)));
        this.isReady = true;
        return reply;
    }
}
