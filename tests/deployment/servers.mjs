// A real server of a scene: its configuration, its files and its process.

/** @import { ChildProcess } from "node:child_process" */
/** @import { Request } from "../../book/src/play/deployment/types.js" */
/** @import { Network } from "./network.mjs" */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Observer } from "./connection.mjs";
import { OBSERVER } from "./network.mjs";

/** All servers listen on this port, each at its own address. */
export const PORT = 6379;
export const MASTER_NAME = "shop";
const SENTINEL_SETTINGS = ["down-after-milliseconds", "failover-timeout"];

/** @typedef {{name: string, role: string, of?: string}} Host A line of a scene, without the word `cluster`. */

export class Server extends Observer {
    /** @type {ChildProcess | undefined} */
    #process;
    /** @type {Promise<unknown> | undefined} */
    #exited;
    #folder;

    /**
     * @param {Host} host
     * @param {Request} request
     * @param {Network} network
     * @param {string} parent The folder in which the server gets its own.
     */
    constructor(host, request, network, parent) {
        super(`${network.address(host.name)}:${PORT}`, { from: OBSERVER });
        this.host = host;
        this.address = network.address(host.name);
        this.#folder = join(parent, host.name);
        const lines = [
            `bind ${this.address}`,
            `bind-source-addr ${this.address}`,
            `port ${PORT}`,
            "protected-mode no",
            "logfile server.log",
            ...(host.role === "sentinel" ? sentinelLines : nodeLines)(host, request, network),
            ...request.scene.config[host.name] ?? [],
        ];
        mkdirSync(this.#folder);
        writeFileSync(join(this.#folder, "redis.conf"), lines.join("\n"));
    }

    async start() {
        await this.#exited;
        const mode = this.host.role === "sentinel" ? ["--sentinel"] : [];
        this.#process = spawn("redis-server", ["redis.conf", ...mode], { cwd: this.#folder, stdio: ["ignore", "ignore", "inherit"] });
        this.#exited = once(this.#process, "exit");
    }

    signal(/** @type {NodeJS.Signals} */ signal) {
        this.#process?.kill(signal);
    }

    /** Kills the server, and deletes its RDB and AOF files. */
    async loseData() {
        this.signal("SIGKILL");
        await this.#exited;
        const data = readdirSync(this.#folder).filter(name => !/\.(conf|log)$/.test(name));
        data.forEach(name => rmSync(join(this.#folder, name), { recursive: true }));
    }

    log() {
        return `--- ${this.host.name} (${this.address})\n${readFileSync(join(this.#folder, "server.log"), "utf8")}`;
    }
}

/** @type {(host: Host, request: Request, network: Network) => string[]} */
function nodeLines({ of }, { settings }, network) {
    const others = ["clients", "quorum", ...SENTINEL_SETTINGS];
    const lines = Object.entries(settings).filter(([name]) => !others.includes(name)).map(entry => entry.join(" "));
    if (settings.clients === "cluster") return [...lines, "cluster-enabled yes"];
    return of ? [...lines, `replicaof ${network.address(of)} ${PORT}`] : lines;
}

/** @type {(host: Host, request: Request, network: Network) => string[]} */
function sentinelLines(_host, { scene, settings }, network) {
    const [master] = scene.hosts[0].split(":");
    return [
        `sentinel monitor ${MASTER_NAME} ${network.address(master)} ${PORT} ${settings.quorum}`,
        ...SENTINEL_SETTINGS.map(name => `sentinel ${name} ${MASTER_NAME} ${settings[name]}`),
    ];
}
