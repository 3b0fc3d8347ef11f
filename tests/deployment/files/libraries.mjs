// Runs wrappers like those of `labs/clients` against the shipped deployments, from a host of their own.

/** @import { Readable, Writable } from "node:stream" */
/** @import { Host, Lan } from "./hosts.mjs" */
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { waitUntil } from "../agreement.mjs";
import { ClusterDeployment } from "./cluster.mjs";
import { kill } from "./hosts.mjs";
import { SentinelDeployment } from "./sentinel.mjs";
import { PASSWORDS } from "./templates.mjs";

/** @typedef {Record<string, string[]>} Commands The command that starts each library's wrapper. */

const ENVIRONMENT = { MASTER_NAME: "shop", NODE_PASSWORD: PASSWORDS["node password"], SENTINEL_PASSWORD: PASSWORDS["sentinel password"] };
/** This leaves time for Sentinel to repeat a failed election twice. */
const FAILOVER_TIMEOUT = 300_000;
/** After the servers have failed over, a client has as long to recover as in `drill client`. */
const RECOVERY_TIMEOUT = 20_000;

/** Keeps a wrapper incrementing keys, each of them once. */
class Wrapper {
    /** @type {{key: string, at: number, reply: string}[]} */
    writes = [];
    /** Both standard error and the replies. */
    output = "";
    #process;

    /**
     * @param {Host} host
     * @param {string} name
     * @param {string[]} command
     * @param {Record<string, string>} environment
     */
    constructor(host, name, command, environment) {
        this.name = name;
        const variables = Object.entries(environment).map(pair => pair.join("="));
        this.#process = host.start(["env", ...variables, ...command], "pipe");
        this.#process.stderr?.on("data", text => this.output += text);
        // A wrapper that has exited shows in its missing replies.
        const input = /** @type {Writable} */ (this.#process.stdin).on("error", () => {});
        const replies = createInterface({ input: /** @type {Readable} */ (this.#process.stdout) });

        const send = () => {
            // With `--cluster create`, this tag belongs to the first master.
            const write = { key: `{b}:${name}:${this.writes.length}`, at: performance.now() };
            input.write(`INCR ${write.key}\n`);
            replies.once("line", reply => {
                this.writes.push({ ...write, reply });
                this.output += `${reply}\n`;
                setTimeout(send, 100);
            });
        };
        send();
    }

    /** The first acknowledged write that was sent after `time`. */
    acknowledgedSince(/** @type {number} */ time) {
        return this.writes.find(({ at, reply }) => at > time && reply === "1");
    }

    /** @type {(what: string, condition: () => unknown, timeout?: number) => Promise<void>} */
    async waitUntil(what, condition, timeout) {
        try {
            await waitUntil(`${this.name} ${what}`, () => Boolean(condition()), timeout);
        } catch (error) {
            throw new Error(`${error} Its output ends with:\n${this.output.slice(-2000)}`, { cause: error });
        }
    }

    async stop() {
        if (this.#process.exitCode === null) await kill(this.#process);
    }
}

/**
 * @param {Lan} lan
 * @param {"sentinel" | "cluster"} kind
 * @param {Commands} commands
 */
async function install(lan, kind, commands) {
    const deployment = await (kind === "sentinel" ? SentinelDeployment : ClusterDeployment).install(lan);
    const host = await lan.add("client");
    // The first three nodes of the cluster are in different racks.
    const [option, servers] = deployment instanceof SentinelDeployment ? ["--sentinel", deployment.sentinels] : ["--node", deployment.members.slice(0, 3)];
    const args = [option, servers.map(server => server.endpoint).join(",")];
    return {
        members: deployment.members,
        start: (/** @type {Record<string, string>} */ environment) => Object.entries(commands)
            .map(([name, command]) => new Wrapper(host, name, [...command, ...args], environment)),
    };
}

/**
 * The wrappers write, the first master's host loses power, and they write again. That host is also the first address that they know.
 * @type {(lan: Lan, kind: "sentinel" | "cluster", commands: Commands) => Promise<Record<string, number>>} The seconds without a write.
 */
export async function loseMaster(lan, kind, commands) {
    const { members, start } = await install(lan, kind, commands);
    const wrappers = start(ENVIRONMENT);
    await Promise.all(wrappers.map(wrapper => wrapper.waitUntil("writes", () => wrapper.acknowledgedSince(0))));

    await members[0].host.powerOff();
    const failedAt = performance.now();
    // In the cluster, a1 is the only replica of the first master.
    const candidates = kind === "sentinel" ? members.slice(1) : [members[3]];
    const askCandidates = (/** @type {string} */ command) => Promise.all(candidates.map(member => member.query(command)));
    await waitUntil("a new master accepts writes", async () => (await askCandidates("SET {b}:probe 1")).includes("OK"), FAILOVER_TIMEOUT);

    const outages = await Promise.all(wrappers.map(async wrapper => {
        await wrapper.waitUntil("writes again", () => wrapper.acknowledgedSince(failedAt), RECOVERY_TIMEOUT);
        const { key, at } = /** @type {Wrapper["writes"][0]} */ (wrapper.acknowledgedSince(failedAt));
        await wrapper.stop();
        assert.ok((await askCandidates(`GET ${key}`)).includes("1"), `the new master lacks ${key}`);
        return [wrapper.name, Math.round((at - failedAt) / 100) / 10];
    }));
    return Object.fromEntries(outages);
}

/**
 * Starts the wrappers with the nodes' password only. Each must print its entry of `errors`, and write nothing.
 * @type {(lan: Lan, commands: Commands, errors: Record<string, string>) => Promise<void>}
 */
export async function omitSentinelPassword(lan, commands, errors) {
    const { members, start } = await install(lan, "sentinel", commands);
    const { MASTER_NAME, NODE_PASSWORD } = ENVIRONMENT;
    await Promise.all(start({ MASTER_NAME, NODE_PASSWORD }).map(async wrapper => {
        const error = errors[wrapper.name];
        await wrapper.waitUntil(`prints "${error}"`, () => wrapper.output.includes(error), 60_000);
        await wrapper.stop();
    }));
    assert.equal(await members[0].run("DBSIZE"), 0);
}
