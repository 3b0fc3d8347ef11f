// Hosts on one Ethernet switch. Each has its own network namespace, and its own copy of the folders in `PRIVATE`.

/** @import { ChildProcess, StdioOptions } from "node:child_process" */
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { promisify } from "node:util";

const PRIVATE = ["/etc/redis", "/etc/keepalived", "/etc/nutcracker", "/etc/prometheus", "/var/lib/redis", "/run"];

const ip = (/** @type {string[]} */ commands) => execFileSync("ip", ["-batch", "-"], { input: commands.join("\n") });

export class Lan {
    /** @type {Host[]} */
    hosts = [];
    #folder;

    /** The caller's own namespace joins the network too, as 10.0.0.254. The hosts keep their files in `folder`. */
    constructor(/** @type {string} */ folder) {
        if (Object.keys(networkInterfaces()).length) throw new Error("A trial needs a new network namespace.");
        this.#folder = folder;
        ip([
            "link set lo up",
            // Otherwise the bridge takes the lowest MAC address of its ports. When that changes, Linux empties our ARP cache.
            "link add name lan address 02:00:00:00:00:fe up type bridge",
            "link add name island up type bridge",
            "address add 10.0.0.254/24 dev lan",
        ]);
    }

    /** Boots a host at the next free address. */
    async add(/** @type {string} */ name) {
        const host = new Host(name, this.hosts.length + 1, join(this.#folder, name));
        this.hosts.push(host);
        await host.boot();
        return host;
    }

    /** Moves these hosts to a second switch. They still reach each other, and their links stay up. */
    cut(/** @type {Host[]} */ hosts) {
        ip(hosts.map(host => `link set ${host.switchPort} master island`));
    }

    heal(/** @type {Host[]} */ hosts) {
        ip(hosts.map(host => `link set ${host.switchPort} master lan`));
    }
}

export class Host {
    /** @type {(() => void)[]} What the host starts when it boots. */
    #services = [];
    /** @type {string[]} Shell commands that run before the services. */
    #bootScripts = [];
    /** @type {Set<ChildProcess>} */
    #processes = new Set();
    /** The ID of the process that keeps the namespaces alive. */
    #init = 0;
    #number;
    #disk;
    #log;

    /** @param {string} name @param {number} number @param {string} disk */
    constructor(name, number, disk) {
        this.name = name;
        this.address = `10.0.0.${number}`;
        this.switchPort = `port${number}`;
        this.isOn = false;
        this.#number = number;
        this.#disk = disk;
        PRIVATE.forEach(folder => mkdirSync(this.path(folder), { recursive: true }));
        this.#log = openSync(this.path("log"), "a");
    }

    /** Where the caller finds a file of this host. */
    path(/** @type {string} */ path) {
        return join(this.#disk, path);
    }

    write(/** @type {string} */ path, /** @type {string} */ text) {
        mkdirSync(dirname(this.path(path)), { recursive: true });
        writeFileSync(this.path(path), text);
    }

    /** The output of all programs that `start` has started. */
    log() {
        return readFileSync(this.path("log"), "utf8");
    }

    /** Creates new namespaces, so that the host has forgotten its connections, and starts the services. */
    async boot() {
        const mounts = PRIVATE.filter(existsSync).map(folder => `mount --bind ${this.path(folder)} ${folder}`);
        const script = [...mounts, "echo ready", "exec sleep infinity"].join(" && ");
        const init = this.#spawn(["unshare", "--net", "--mount", "sh", "-c", script], ["ignore", "pipe", "inherit"]);
        await once(/** @type {NodeJS.ReadableStream} */ (init.stdout), "readable");
        this.#init = /** @type {number} */ (init.pid);
        const mac = `02:00:00:00:00:${this.#number.toString(16).padStart(2, "0")}`;
        ip([`link add name ${this.switchPort} master lan up type veth peer name eth0 address ${mac} netns ${this.#init}`]);
        await this.run(`ip link set lo up && ip link set eth0 up && ip address add ${this.address}/24 dev eth0`);
        for (const script of this.#bootScripts) await this.run(script);
        this.isOn = true;
        this.#services.forEach(start => start());
    }

    /** The link goes first, so that no peer sees a connection close. Files keep what was still in the page cache. */
    async powerOff() {
        this.isOn = false;
        ip([`link delete ${this.switchPort}`]);
        await Promise.all([...this.#processes].map(child => kill(child)));
    }

    /** Runs a shell command now, and during each boot. */
    async onBoot(/** @type {string} */ script) {
        this.#bootScripts.push(script);
        await this.run(script);
    }

    /** Runs `start` now, and after each boot. */
    enable(/** @type {() => void} */ start) {
        this.#services.push(start);
        start();
    }

    /** Runs a shell command to its end, and returns its output. It throws if the command fails. */
    async run(/** @type {string} */ script) {
        const [program, ...args] = this.#inside(["sh", "-c", script]);
        return (await promisify(execFile)(program, args)).stdout;
    }

    /** Starts a program, which runs until it ends or the host loses power. */
    start(/** @type {string[]} */ command, /** @type {StdioOptions} */ stdio = ["ignore", this.#log, this.#log]) {
        return this.#spawn(this.#inside(command), stdio);
    }

    #inside(/** @type {string[]} */ command) {
        return ["nsenter", `--target=${this.#init}`, "--net", "--mount", ...command];
    }

    #spawn(/** @type {string[]} */ [program, ...args], /** @type {StdioOptions} */ stdio) {
        const child = spawn(program, args, { stdio, detached: true });
        this.#processes.add(child);
        child.on("exit", () => this.#processes.delete(child));
        return child;
    }
}

/** Crashes a program that a host has started, together with its children. */
export async function kill(/** @type {ChildProcess} */ child) {
    const exited = once(child, "exit");
    process.kill(-Number(child.pid), "SIGKILL");
    await exited;
}
