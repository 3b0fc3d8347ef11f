// Installs `book/deploy/monitoring` on one host, as its page says, and asks that host's Prometheus.

/** @import { Host } from "./hosts.mjs" */
/** @typedef {Record<string, string>} Labels */
import { parseEnv } from "node:util";
import { waitUntil } from "../agreement.mjs";
import { kill } from "./hosts.mjs";
import { fill, template } from "./templates.mjs";

export class Monitor {
    #host;
    #exporter;

    /** Starts the exporter and Prometheus. `addresses` has a value for each placeholder such as `host 1`. */
    constructor(/** @type {Host} */ host, /** @type {Record<string, string>} */ addresses) {
        for (const file of ["prometheus.yml", "redis-alerts.yml", "redis-passwords.json"]) {
            host.write(`/etc/prometheus/${file}`, fill(template(`monitoring/${file}`), addresses));
        }
        // Debian's unit reads this file with `EnvironmentFile=`.
        const variables = Object.entries(parseEnv(template("monitoring/exporter.conf"))).map(pair => pair.join("="));
        this.#host = host;
        this.#exporter = host.start(["env", ...variables, "prometheus-redis-exporter"]);
        host.start(["prometheus", "--config.file=/etc/prometheus/prometheus.yml", `--storage.tsdb.path=${host.path("metrics")}`]);
    }

    #fetch(/** @type {string} */ path) {
        return fetch(`http://${this.#host.address}:9090/${path}`);
    }

    /** @returns {Promise<any>} */
    async #ask(/** @type {string} */ path) {
        const { data, error } = /** @type {{data: unknown, error?: string}} */ (await (await this.#fetch(`api/v1/${path}`)).json());
        if (error) throw new Error(`${path}: ${error}`);
        return data;
    }

    /** The labels of each series that a PromQL expression returns. @returns {Promise<Labels[]>} */
    async query(/** @type {string} */ expression) {
        const { result } = await this.#ask(`query?${new URLSearchParams({ query: expression })}`);
        return result.map((/** @type {{metric: Labels}} */ series) => series.metric);
    }

    /** @returns {Promise<{name: string, query: string, lastEvaluation: string, lastError?: string}[]>} */
    async rules() {
        return (await this.#ask("rules")).groups.flatMap((/** @type {{rules: unknown[]}} */ group) => group.rules);
    }

    async waitUntilScraping(/** @type {number} */ servers) {
        await waitUntil("Prometheus is ready", () => this.#fetch("-/ready").then(response => response.ok, () => false));
        await waitUntil("the exporter reaches every server", async () => (await this.query("redis_up == 1")).length === servers);
    }

    /** Waits until every target has been scraped again, and every rule has been evaluated after that. */
    async waitUntilUpToDate() {
        const start = Date.now() / 1000;
        await waitUntil("every target is scraped", async () => (await this.query(`min(timestamp(up)) > ${start}`)).length > 0);
        const scraped = Date.now();
        await waitUntil("every rule is evaluated", async () => (await this.rules()).every(rule => Date.parse(rule.lastEvaluation) > scraped));
    }

    crashExporter() {
        return kill(this.#exporter);
    }
}
