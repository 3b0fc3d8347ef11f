// The scenario of `start.test.mjs`: one server starts from a shipped file, on a host of its own.

/** @import { Lan } from "./hosts.mjs" */
import { waitUntil } from "../agreement.mjs";
import { Observer } from "../connection.mjs";
import { kill } from "./hosts.mjs";
import { fill, template } from "./templates.mjs";

/**
 * `files` are joined, and written to `path`. The server that `command` starts listens on `port` of the host's address.
 * @typedef {{files: string[], path: string, command: string[], port: number}} Start
 */

const PASSWORD = /\{\{\w+ password\}\}/g;

/** The names of the placeholders in a text. */
const placeholders = (/** @type {string} */ text) => [...text.matchAll(/\{\{(.+?)\}\}/g)].map(([, name]) => name);

/**
 * Starts the server once for each password's placeholder, with only that one left, and then with all filled in.
 * Returns the exit codes of the former, and the reply of the latter to a `PING` without the password.
 * Last, it returns that reply from a server whose passwords a template has filled with `""`.
 * @type {(lan: Lan, start: Start) => Promise<{exitCodes: unknown[], withoutPassword: string, withEmptyPasswords: string}>}
 */
export async function startFile(lan, { files, path, command, port }) {
    const host = await lan.add("host");
    const other = await lan.add("other");
    const text = files.map(template).join("");
    const certificate = template("cluster/certificate.sh");
    const addressNames = placeholders(text + certificate).filter(name => !name.endsWith("password"));
    const addresses = { ...Object.fromEntries(addressNames.map(name => [name, other.address])), "this host": host.address };
    if (text.includes("cluster.crt")) await host.run(`cd /etc/redis\n${fill(certificate, addresses)}`);

    const exitCodes = [];
    for (const { index, 0: placeholder } of text.matchAll(PASSWORD)) {
        host.write(path, fill(text.slice(0, index), addresses) + placeholder + fill(text.slice(index + placeholder.length), addresses));
        exitCodes.push(await host.run(`timeout 10 ${command.join(" ")}`).then(() => 0, error => error.code));
    }

    const stranger = new Observer(`${host.address}:${port}`, {});
    async function pingAsStranger(/** @type {string} */ file) {
        host.write(path, fill(file, addresses));
        const server = host.start(command);
        let reply;
        await waitUntil("the server answers", async () => Boolean(reply = await stranger.query("PING")), 20_000);
        await kill(server);
        return String(reply);
    }
    return { exitCodes, withoutPassword: await pingAsStranger(text), withEmptyPasswords: await pingAsStranger(text.replace(PASSWORD, '""')) };
}
