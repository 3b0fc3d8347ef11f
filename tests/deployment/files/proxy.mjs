// Installs `book/deploy/proxy` on seven hosts, as its page says.

/** @import { Host, Lan } from "./hosts.mjs" */
/** @import { ClientOptions } from "./load.mjs" */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { waitUntil, waitUntilAllAnswer } from "../agreement.mjs";
import { Observer } from "../connection.mjs";
import { Member } from "./member.mjs";
import { Service } from "./service.mjs";
import { PASSWORDS, fill, template } from "./templates.mjs";

export const VIRTUAL_ADDRESS = "10.0.0.100";
export const LOGIN = { password: PASSWORDS["node password"] };
/** systemd's default for the soft limit of `LimitNOFILE`. */
const SYSTEMD_FILE_LIMIT = 1024;
/** Unlike systemd, the tests cannot exceed their own hard limit. */
const HARD_FILE_LIMIT = Number(readFileSync("/proc/self/limits", "utf8").match(/^Max open files +\d+ +(\d+)/m)?.[1]);

/** Whether this process can configure LVS, which needs root and the kernel's module IPVS. */
export const hasIpvs = () => spawnSync("ipvsadm", ["--list", "--numeric"]).status === 0;

/** A host with nutcracker. Its queries go to the host's own address, and not through a balancer. */
class Twemproxy extends Observer {
    constructor(/** @type {Host} */ host, /** @type {Record<string, string>} */ values) {
        super(`${host.address}:6379`, LOGIN);
        this.host = host;
        host.write("/etc/nutcracker/nutcracker.yml", fill(template("proxy/nutcracker.yml"), values));
        const unit = fill(template("proxy/behind-lvs.conf"), values);
        const [, command] = /** @type {RegExpMatchArray} */ (unit.match(/^ExecStart=(.+)$/m));
        const fileLimit = Math.min(Number(unit.match(/^LimitNOFILE=(\d+)$/m)?.[1] ?? SYSTEMD_FILE_LIMIT), HARD_FILE_LIMIT);
        // The default log file is not private to the host.
        this.service = new Service(host, ["prlimit", `--nofile=${fileLimit}:`, ...command.split(" "), "--output=/dev/stderr"], unit);
    }
}

/** A host with keepalived. Without IPVS, it only moves the virtual address, and forwards nothing. */
class Balancer {
    /** A process of the host, whose folder in `/proc` shows the host's network. */
    #pid = 0;

    constructor(/** @type {Host} */ host, /** @type {Record<string, string>} */ values) {
        this.host = host;
        host.enable(() => this.#pid = Number(host.start(["sleep", "infinity"]).pid));
        host.write("/etc/keepalived/keepalived.conf", fill(template("proxy/keepalived.conf"), values));
        this.service = new Service(host, ["keepalived", "--dont-fork", "--log-console", "--no-syslog", ...hasIpvs() ? [] : ["--vrrp"]]);
    }

    /** Whether it has the virtual address. */
    isActive() {
        return this.host.isOn && this.#networkTable("fib_trie").includes(VIRTUAL_ADDRESS);
    }

    /** The last VRRP state in its log: `MASTER`, `BACKUP` or `FAULT`. */
    state() {
        return this.host.log().match(/(?<=Entering )\w+(?= STATE)/g)?.at(-1);
    }

    /** The number of proxies that pass its health checks. */
    healthyProxies() {
        return this.#networkTable("ip_vs").match(/ Route /g)?.length ?? 0;
    }

    /** This starts no process, because polling with `ip` or `ipvsadm` overloads an emulator. */
    #networkTable(/** @type {string} */ name) {
        return readFileSync(`/proc/${this.#pid}/net/${name}`, "utf8");
    }
}

export class ProxyDeployment {
    #hasIpvs = hasIpvs();
    /** @type {Member[]} */
    caches = [];
    /** @type {Twemproxy[]} */
    proxies = [];
    /** @type {Balancer[]} */
    balancers = [];

    /** Returns when every program serves, and one balancer has the virtual address. */
    static async install(/** @type {Lan} */ lan) {
        const deployment = new ProxyDeployment();
        for (const name of ["cache 1", "cache 2", "cache 3", "proxy 1", "proxy 2", "balancer 1", "balancer 2"]) await lan.add(name.replace(" ", "-"));
        const hostsOf = (/** @type {string} */ role) => lan.hosts.filter(host => host.name.startsWith(role));
        const addresses = Object.fromEntries(lan.hosts.map(host => [host.name.replace("-", " "), host.address]));
        const values = { ...addresses, "virtual address": VIRTUAL_ADDRESS, "network interface": "eth0" };

        for (const host of hostsOf("cache")) {
            host.write("/etc/redis/redis.conf", fill(template("proxy/redis.conf"), { "this host": host.address }));
            deployment.caches.push(new Member(host, "Restart=always"));
        }
        deployment.proxies = hostsOf("proxy").map(host => new Twemproxy(host, values));
        await waitUntilAllAnswer([...deployment.caches, ...deployment.proxies]);
        // A real host boots with an empty `/run`, and keepalived does not start beside its old PID files.
        for (const host of hostsOf("balancer")) await host.onBoot("rm -f /run/*.pid");
        deployment.balancers = hostsOf("balancer").map(host => new Balancer(host, values));
        await waitUntil("the balancers are ready", () => deployment.agrees());
        return deployment;
    }

    /** Where clients connect. Without IPVS, that is the first proxy. */
    get endpoint() {
        return this.#hasIpvs ? `${VIRTUAL_ADDRESS}:6379` : this.proxies[0].endpoint;
    }

    activeBalancers() {
        return this.balancers.filter(balancer => balancer.isActive());
    }

    /** The active balancer, and the standby. */
    roles() {
        const [active] = this.activeBalancers();
        const [standby] = this.balancers.filter(balancer => balancer !== active);
        return { active, standby };
    }

    async agrees() {
        for (const server of [...this.caches, ...this.proxies]) if (await server.query("PING") !== "PONG") return false;
        if (this.#hasIpvs && this.balancers.some(balancer => balancer.healthyProxies() !== 2)) return false;
        return this.activeBalancers().length === 1 && this.balancers.some(balancer => balancer.state() === "BACKUP");
    }

    /** A hash tag for each of the `caches`, found by writing through a proxy. */
    async tags() {
        const candidates = Array.from({ length: 20 }, (_, index) => `{tag-${index}}`);
        for (const tag of candidates) await waitUntil("the proxy writes", async () => await this.proxies[0].query(`SET ${tag} 1`) === "OK");
        return Promise.all(this.caches.map(async cache => String((await cache.run("KEYS {tag-*}"))[0])));
    }

    /** @returns {Promise<ClientOptions>} */
    async clientOptions() {
        return { kind: "proxy", endpoint: this.endpoint, tags: await this.tags() };
    }
}
