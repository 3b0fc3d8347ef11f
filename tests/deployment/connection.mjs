// A bare RESP2 connection. A client library would add its own retries, and could not copy the simulated clients.

import { connect } from "node:net";

const QUERY_TIMEOUT = 5000;

/**
 * @typedef {object} Login
 * @property {string} [from] The source address.
 * @property {string} [password]
 * @property {boolean} [keepAlive] Whether TCP probes an idle connection, and so finds out that the server's host has died.
 */

/** @typedef {any} Reply A string, a number, `null`, an `Error`, or an array of replies. */

/**
 * Returns the reply that begins at `start`, and the index after it. Returns `null` if the reply is incomplete.
 * @param {string} text
 * @param {number} start
 * @returns {[Reply, number] | null}
 */
function parse(text, start) {
    const end = text.indexOf("\r\n", start);
    if (end < 0) return null;
    const [type, line] = [text[start], text.slice(start + 1, end)];
    const number = Number(line);
    let next = end + 2;
    if (type === "+") return [line, next];
    if (type === "-") return [new Error(line), next];
    if (type === ":") return [number, next];
    if (number < 0) return [null, next];
    if (type === "$") return text.length < next + number + 2 ? null : [text.slice(next, next + number), next + number + 2];
    const items = [];
    while (items.length < number) {
        const item = parse(text, next);
        if (!item) return null;
        items.push(item[0]);
        next = item[1];
    }
    return [items, next];
}

export class Connection {
    #socket;
    #received = "";
    /** @type {((reply: Reply) => void)[]} */
    #pending = [];
    /** @type {(reply: Reply) => void} Receives the messages of a subscription. */
    onMessage = () => {};

    /** Connects to `HOST:PORT`. */
    constructor(/** @type {string} */ endpoint, /** @type {Login} */ { from, password, keepAlive }) {
        const [host, port] = endpoint.split(":");
        const options = { host, port: Number(port), localAddress: from, noDelay: true, keepAlive, keepAliveInitialDelay: 1000 };
        this.#socket = connect(options).setEncoding("latin1");
        if (password) this.#socket.on("connect", () => this.send(`AUTH ${password}`));
        // Every error is followed by `close`.
        this.#socket.on("data", text => this.#receive(String(text))).on("error", () => {});
        /** @type {Promise<void>} */
        this.closed = new Promise(resolve => this.#socket.on("close", () => resolve()));
        this.closed.then(() => this.#pending.splice(0).forEach(resolve => resolve(undefined)));
        /** @type {Promise<void>} Resolves when the attempt to connect has ended, either way. */
        this.attempted = Promise.race([this.closed, new Promise(resolve => this.#socket.on("connect", resolve))]);
    }

    get isOpen() {
        return this.#socket.readyState === "open";
    }

    /**
     * Sends a command, whose words contain no spaces. The result is `undefined` if the connection ends before the reply.
     * @param {string} command
     * @returns {Promise<Reply>}
     */
    async send(command) {
        if (!this.isOpen) return undefined;
        // Twemproxy does not accept inline commands.
        const words = command.split(" ");
        this.#socket.write(`*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join("")}`);
        return new Promise(resolve => this.#pending.push(resolve));
    }

    /**
     * Waits for an operation of this connection, and closes the connection if that takes too long.
     * @template T
     * @param {number} timeout
     * @param {Promise<T>} operation
     */
    within(timeout, operation) {
        const timer = setTimeout(() => this.close(), timeout);
        return operation.finally(() => clearTimeout(timer));
    }

    close() {
        this.#socket.destroy();
    }

    #receive(/** @type {string} */ text) {
        this.#received += text;
        for (let parsed; (parsed = parse(this.#received, 0));) {
            this.#received = this.#received.slice(parsed[1]);
            (this.#pending.shift() ?? this.onMessage)(parsed[0]);
        }
    }
}

/** The tests' own connection to one server. It reconnects when it is needed. */
export class Observer {
    /** @type {Connection | undefined} */
    #connection;
    #login;

    constructor(/** @type {string} */ endpoint, /** @type {Login} */ login) {
        this.endpoint = endpoint;
        this.#login = login;
    }

    /** The reply to a command, or `undefined` if the server does not answer. */
    async query(/** @type {string} */ command) {
        if (!this.#connection?.isOpen) this.#connection = new Connection(this.endpoint, this.#login);
        const connection = this.#connection;
        return connection.within(QUERY_TIMEOUT, connection.attempted.then(() => connection.send(command)));
    }

    /** Like `query`, for a command that must succeed. */
    async run(/** @type {string} */ command) {
        const reply = await this.query(command);
        if (reply === undefined || reply instanceof Error) throw new Error(`${this.endpoint}: ${command}: ${reply ?? "no reply"}`);
        return reply;
    }
}
