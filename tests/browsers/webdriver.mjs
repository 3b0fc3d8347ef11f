// A small WebDriver client for WebKitGTK and Firefox, and a server for the built book.

/** @import { AddressInfo, Server } from "node:net" */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { userInfo } from "node:os";
import { extname, join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";

const TIMEOUT_MS = 120_000;
const POLL_MS = 50;
/** @type {Record<string, string>} */
const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml", ".wasm": "application/wasm" };
/** The property that holds an element's ID in the protocol. */
const ELEMENT = "element-6066-11e4-a52e-4f735466cecf";
const CONTROL = "\uE009";
const ENTER = "\uE007";

/** @typedef {{ program: string, capabilities: object }} Driver */
/** @type {Record<string, Driver>} */
export const DRIVERS = {
    WebKit: { program: "WebKitWebDriver", capabilities: {} },
    Firefox: {
        program: "geckodriver",
        capabilities: {
            "moz:firefoxOptions": {
                prefs: {
                    "network.captive-portal-service.enabled": false,
                    "network.connectivity-service.enabled": false,
                    "network.dns.disabled": true,
                    "network.proxy.allow_bypass": false,
                    "network.proxy.failover_direct": false,
                    "network.trr.mode": 5,
                    // geckodriver turns this off. Readers have it on, and it gives each file its own storage.
                    "security.fileuri.strict_origin_policy": true,
                },
            },
        },
    },
};

/** Listens on a free port of the loopback interface, and returns the port. */
async function listen(/** @type {Server} */ server) {
    await once(server.listen(0, "127.0.0.1"), "listening");
    return /** @type {AddressInfo} */ (server.address()).port;
}

/** Serves a folder until the process ends, and returns the server's `host:port`. */
export async function serve(/** @type {string} */ folder) {
    const server = createServer(async (request, response) => {
        const { hostname, pathname } = new URL(request.url ?? "/", "http://127.0.0.1");
        const body = hostname === "127.0.0.1" ? await readFile(join(folder, pathname)).catch(() => null) : null;
        response.writeHead(body ? 200 : 404, { "content-type": TYPES[extname(pathname)] ?? "application/octet-stream" }).end(body);
    });
    return `127.0.0.1:${await listen(server.unref())}`;
}

/**
 * Polls until `probe` returns a truthy value, and returns that.
 * @type {<T>(what: string, probe: () => Promise<T>) => Promise<T>}
 */
async function until(what, probe) {
    for (const end = Date.now() + TIMEOUT_MS; Date.now() < end; await setTimeout(POLL_MS)) {
        const value = await probe();
        if (value) return value;
    }
    throw new Error(`timed out waiting for ${what}`);
}

/**
 * Runs in the page, and scrolls to the first visible element that contains `text`.
 * @type {(selector: string, text: string, wantsElement: boolean) => Element | boolean | undefined}
 */
function reveal(selector, text, wantsElement) {
    const found = [...document.querySelectorAll(selector)].find(one => one.checkVisibility() && one.textContent?.includes(text));
    found?.scrollIntoView({ block: "center", behavior: "instant" });
    return wantsElement ? found : found !== undefined;
}

export class Browser {
    /** The driver's URL, and then that of its session. */
    #url = "";
    #stopDriver = () => {};

    /**
     * Starts a browser with an empty profile. It sends its requests to `proxy`, so none leaves the machine.
     * @type {(driver: Driver, proxy: string) => Promise<void>}
     */
    async start({ program, capabilities }, proxy) {
        const placeholder = createServer();
        const port = await listen(placeholder);
        await once(placeholder.close(), "close");
        // Firefox refuses to run as root if HOME belongs to another user, as it does in GitHub's containers.
        const env = { ...process.env, HOME: userInfo().homedir };
        const driver = spawn(program, [`--port=${port}`], { env, stdio: "ignore" });
        await once(driver, "spawn");
        driver.unref();
        this.#stopDriver = () => driver.kill();
        process.once("exit", this.#stopDriver);
        this.#url = `http://127.0.0.1:${port}`;
        await until(program, () => fetch(`${this.#url}/status`).then(({ ok }) => ok, () => false));
        // A `noProxy` list crashes WebKitGTK in about one start of five. `serve` also answers as a proxy for its own address.
        const alwaysMatch = { ...capabilities, proxy: { proxyType: "manual", httpProxy: proxy, sslProxy: proxy } };
        const { sessionId } = await this.#post("/session", { capabilities: { alwaysMatch } });
        this.#url += `/session/${sessionId}`;
        await this.#post("/timeouts", { script: TIMEOUT_MS });
    }

    async stop() {
        await fetch(this.#url, { method: "DELETE" }).catch(() => {});
        this.#stopDriver();
    }

    /** @type {(path: string, body: object) => Promise<any>} */
    async #post(path, body) {
        const headers = { "content-type": "application/json" };
        const response = await fetch(this.#url + path, { method: "POST", headers, body: JSON.stringify(body) });
        const { value } = await response.json();
        if (!response.ok) throw new Error(`${path} ${JSON.stringify(body)}: ${value.error}: ${value.message}`);
        return value;
    }

    /** Loads a page, and collects its uncaught errors in `window.errors` from then on. */
    async open(/** @type {string} */ url) {
        await this.#post("/url", { url });
        await this.run(() => {
            /** @type {string[]} */
            const errors = [];
            Object.assign(window, { errors });
            addEventListener("error", event => errors.push(event.message));
            addEventListener("unhandledrejection", event => errors.push(String(event.reason)));
        });
    }

    /**
     * Calls a function in the page. It sees only its arguments, not the variables around it.
     * @type {(code: Function, ...args: unknown[]) => Promise<any>}
     */
    run(code, ...args) {
        return this.#post("/execute/sync", { script: `return (${code})(...arguments)`, args });
    }

    /**
     * Calls a function in the page until it returns a truthy value, and returns that.
     * @type {(code: Function, ...args: unknown[]) => Promise<any>}
     */
    until(code, ...args) {
        return until(`${code} with ${JSON.stringify(args)}`, () => this.run(code, ...args));
    }

    /**
     * Waits for a visible element that contains `text`, and scrolls to it. The page does not return the element, because
     * a scene may redraw it before the driver has read it, which the driver reports as stale.
     * @type {(selector: string, text?: string) => Promise<void>}
     */
    async find(selector, text = "") {
        await until(`${selector} with "${text}"`, () => this.run(reveal, selector, text, false));
    }

    /**
     * Like `find`, but returns the element's path in the protocol. It is for controls, which a page does not redraw by itself.
     * @type {(selector: string, text?: string) => Promise<string>}
     */
    async #control(selector, text = "") {
        const element = await until(`${selector} with "${text}"`, () => this.run(reveal, selector, text, true));
        return `/element/${element[ELEMENT]}`;
    }

    /** @type {(selector: string, text?: string) => Promise<void>} */
    async click(selector, text) {
        await this.#post(`${await this.#control(selector, text)}/click`, {});
    }

    /** @type {(selector: string, text: string) => Promise<void>} */
    async type(selector, text) {
        // WebKit's driver drops line feeds.
        await this.#post(`${await this.#control(selector)}/value`, { text: text.replaceAll("\n", ENTER) });
    }

    async pressWithControl(/** @type {string} */ key) {
        const actions = [["keyDown", CONTROL], ["keyDown", key], ["keyUp", key], ["keyUp", CONTROL]].map(([type, value]) => ({ type, value }));
        await this.#post("/actions", { actions: [{ type: "key", id: "keyboard", actions }] });
    }
}
