// Connects an ioredis client to `cargo workbook drill client`.

import process from "node:process";
import { createInterface } from "node:readline";

/** @typedef {{ host: string, port: number }[]} Addresses */

/**
 * @template Client
 * @typedef {Client | Promise<Client>} Connected
 */

/**
 * @param {(sentinels: Addresses) => Connected<import("ioredis").Redis>} connectSentinel
 * @param {(seeds: Addresses) => Connected<import("ioredis").Cluster>} connectCluster
 * @param {(addresses: Addresses) => Connected<import("ioredis").Redis>} [connectEndpoint]
 */
export async function serve(connectSentinel, connectCluster, connectEndpoint) {
  const [option, text] = process.argv.slice(2);
  const pairs = text.split(",").map((address) => address.split(":"));
  const connect = { "--sentinel": connectSentinel, "--node": connectCluster, "--endpoint": connectEndpoint }[option];
  if (!connect) throw new Error(`${option} is not supported`);
  const client = await connect(pairs.map(([host, port]) => ({ host, port: Number(port) })));
  client.on("error", (error) => console.error(String(error)));

  for await (const line of createInterface({ input: process.stdin })) {
    const [command, key] = line.split(" ");
    try {
      const reply = await (command === "INCR" ? client.incr(key) : client.get(key));
      console.log(String(reply ?? "(nil)"));
    } catch (error) {
      console.log(`(error) ${error}`);
    }
  }
  client.disconnect();
}
