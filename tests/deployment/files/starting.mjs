// The scenario of `start.test.mjs`: one server starts from a shipped file, on a host of its own.

/** @import { Lan } from "./hosts.mjs" */
import { waitUntil } from "../agreement.mjs";
import { Observer } from "../connection.mjs";
import { fill, template } from "./templates.mjs";

/**
 * `files` are joined, and written to `path`. The server that `command` starts listens on `port` of the host's address.
 * @typedef {{files: string[], path: string, command: string[], port: number, password: string}} Start
 */

/** The names of the placeholders in a text. */
const placeholders = (/** @type {string} */ text) => [...text.matchAll(/\{\{(.+?)\}\}/g)].map(([, name]) => name);

/**
 * Starts the server once for each password's placeholder, with only that one left, and then with all filled in.
 * Returns the exit codes of the former, and the reply of the latter to a `PING` without the password.
 * @type {(lan: Lan, start: Start) => Promise<{exitCodes: unknown[], withoutPassword: string}>}
 */
export async function startFile(lan, { files, path, command, port, password }) {
    const host = await lan.add("host");
    const other = await lan.add("other");
    const text = files.map(template).join("");
    const certificate = template("cluster/certificate.sh");
    const addressNames = placeholders(text + certificate).filter(name => !name.endsWith("password"));
    const addresses = { ...Object.fromEntries(addressNames.map(name => [name, other.address])), "this host": host.address };
    if (text.includes("cluster.crt")) await host.run(`cd /etc/redis\n${fill(certificate, addresses)}`);

    const exitCodes = [];
    for (const { index, 0: placeholder } of text.matchAll(/\{\{\w+ password\}\}/g)) {
        host.write(path, fill(text.slice(0, index), addresses) + placeholder + fill(text.slice(index + placeholder.length), addresses));
        exitCodes.push(await host.run(`timeout 10 ${command.join(" ")}`).then(() => 0, error => error.code));
    }

    host.write(path, fill(text, addresses));
    host.start(command);
    const endpoint = `${host.address}:${port}`;
    const client = new Observer(endpoint, { password });
    await waitUntil("the server answers", async () => await client.query("PING") === "PONG", 20_000);
    return { exitCodes, withoutPassword: String(await new Observer(endpoint, {}).query("PING")) };
}
