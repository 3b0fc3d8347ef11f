// Runs two subscribers for `../redis-py/test_subscriber.py`, one with a PING and one without.
// It takes a sentinel's port, and prints the channel and the text of each message or error.

import process from "node:process";
import { Redis } from "ioredis";
import { subscribe } from "./subscriber.mjs";

const TIMEOUT = 2000;

// The timeouts and queue settings are those of `fixed.mjs`.
const client = new Redis({
  sentinels: [{ host: "127.0.0.1", port: Number(process.argv[2]) }],
  name: "mymaster",
  connectTimeout: TIMEOUT,
  commandTimeout: TIMEOUT,
  socketTimeout: TIMEOUT,
  sentinelCommandTimeout: TIMEOUT,
  autoResendUnfulfilledCommands: false,
  enableOfflineQueue: false,
});

/** @param {string} channel */
const reporter = (channel) => (/** @type {string | Error} */ event) => console.log(`${channel} ${event}`);

client.once("ready", () => client.subscribe("ioredis-plain"));
client.on("message", (channel, message) => reporter(channel)(message));
client.on("error", reporter("ioredis-plain"));

subscribe(client, "ioredis-ping", reporter("ioredis-ping"), reporter("ioredis-ping"));
