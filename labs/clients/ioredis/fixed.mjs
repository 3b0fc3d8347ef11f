// ioredis with timeouts, and without resending that could apply a write twice.
// These settings belong to the version in `package.json`. With another, or with iovalkey, run the drill first.

import process from "node:process";
import { Cluster, Redis } from "ioredis";
import { serve } from "./wrapper.mjs";

// ANCHOR: deployment
// The drill needs none of these variables.
const { MASTER_NAME = "mymaster", NODE_PASSWORD, SENTINEL_PASSWORD } = process.env;

// In milliseconds. It must be longer than your slowest command, including a blocking one.
const TIMEOUT = 2000;

const connection = {
  password: NODE_PASSWORD,
  connectTimeout: TIMEOUT,
  // This fails the command, but leaves the connection open.
  commandTimeout: TIMEOUT,
  // This closes a silent connection, so that the client looks the master up again.
  socketTimeout: TIMEOUT,
  // A command whose connection has closed may have been executed.
  autoResendUnfulfilledCommands: false,
};

/** For a client that talks to one master. */
const standalone = {
  ...connection,
  // A command that has timed out stays in the offline queue, and is sent after the failover.
  enableOfflineQueue: false,
  // A master that has become a replica may keep its connections open.
  reconnectOnError: (/** @type {Error} */ error) => error.message.startsWith("READONLY"),
};

/**
 * Waits for the first connection, because without the offline queue, an earlier command would fail.
 * @param {Redis} client
 * @returns {Promise<Redis>}
 */
function ready(client) {
  return new Promise((resolve) => client.once("ready", () => resolve(client)));
}

/** @param {import("./wrapper.mjs").Addresses} sentinels */
function connectSentinel(sentinels) {
  return ready(new Redis({
    ...standalone,
    sentinels,
    name: MASTER_NAME,
    sentinelPassword: SENTINEL_PASSWORD,
    sentinelCommandTimeout: TIMEOUT,
  }));
}

/** @param {import("./wrapper.mjs").Addresses} seeds */
function connectCluster(seeds) {
  return new Cluster(seeds, {
    redisOptions: connection,
    // This drops a command that times out in the cluster client's offline queue, so that queue can stay on.
    commandTimeoutIncludesOfflineQueue: true,
    // The cluster client also resends a command whose connection has closed, unless this is 0.
    retryDelayOnFailover: 0,
    // It would keep resending a command after CLUSTERDOWN, even once that command has timed out.
    retryDelayOnClusterDown: 0,
  });
}
// ANCHOR_END: deployment

/** @param {import("./wrapper.mjs").Addresses} addresses */
function connectEndpoint([endpoint]) {
  return ready(new Redis({ ...standalone, ...endpoint }));
}

await serve(connectSentinel, connectCluster, connectEndpoint);
