// ioredis with timeouts, and without resending that could apply a write twice.

import { Cluster, Redis } from "ioredis";
import { serve } from "./wrapper.mjs";

// In milliseconds. It must be longer than your slowest command, including a blocking one.
const TIMEOUT = 2000;

const connection = {
  connectTimeout: TIMEOUT,
  // This fails the command, but leaves the connection open.
  commandTimeout: TIMEOUT,
  // This closes a silent connection, so that the client looks the master up again.
  socketTimeout: TIMEOUT,
  // A command whose connection has closed may have been executed.
  autoResendUnfulfilledCommands: false,
};

/** @param {import("./wrapper.mjs").Addresses} sentinels */
function connectSentinel(sentinels) {
  return new Redis({
    ...connection,
    sentinels,
    name: "mymaster",
    sentinelCommandTimeout: TIMEOUT,
    // A master that has become a replica may keep its connections open.
    reconnectOnError: (error) => error.message.startsWith("READONLY"),
  });
}

/** @param {import("./wrapper.mjs").Addresses} seeds */
function connectCluster(seeds) {
  return new Cluster(seeds, {
    redisOptions: connection,
    commandTimeoutIncludesOfflineQueue: true,
    // The cluster client also resends a command whose connection has closed, unless this is 0.
    retryDelayOnFailover: 0,
  });
}

await serve(connectSentinel, connectCluster);
