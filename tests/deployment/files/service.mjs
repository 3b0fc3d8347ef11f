// A stand-in for systemd, which cannot run in a trial's namespaces.

/** @import { ChildProcess } from "node:child_process" */
/** @import { Host } from "./hosts.mjs" */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { kill } from "./hosts.mjs";

/** systemd's default for `RestartSec`. */
const RESTART_DELAY = 100;

/** A program that starts with its host. Of a unit file, it obeys `ExecStartPre=` and `Restart=always`. */
export class Service {
    /** @type {ChildProcess | undefined} */
    #process;
    #host;
    #command;
    #before;
    #restarts;

    /** @param {Host} host @param {string[]} command @param {string} unit */
    constructor(host, command, unit = "") {
        this.#host = host;
        this.#command = command;
        this.#before = unit.replaceAll("\\\n", " ").match(/^ExecStartPre=\+?(.*)$/m)?.[1].replaceAll("$$", "$");
        this.#restarts = /^Restart=always$/m.test(unit);
        host.enable(() => this.start());
    }

    async start() {
        if (this.#before) await once(this.#host.start(["sh", "-c", this.#before]), "exit");
        if (!this.#host.isOn) return;
        this.#process = this.#host.start(this.#command);
        await once(this.#process, "exit");
        await sleep(RESTART_DELAY);
        if (this.#restarts && this.#host.isOn) this.start();
    }

    crash() {
        return kill(/** @type {ChildProcess} */ (this.#process));
    }

    signal(/** @type {NodeJS.Signals} */ signal) {
        this.#process?.kill(signal);
    }
}
