// A subscriber that notices a frozen master. Give it a Sentinel client with the settings of `fixed.mjs`.
//
// `socketTimeout` runs only while a command waits for its reply, so the subscriber has to send one.

// In milliseconds.
const PING_INTERVAL = 1000;
const PING_TIMEOUT = 2000;

/**
 * Subscribes on a connection of its own. Messages published before it has subscribed again are lost.
 *
 * @param {import("ioredis").Redis} client
 * @param {string} channel
 * @param {(message: string) => void} onMessage
 * @param {(error: Error) => void} onError
 * @returns {() => void} a function that ends the subscription
 */
export function subscribe(client, channel, onMessage, onError) {
  // If a PING gets no reply, `socketTimeout` closes the connection, and ioredis looks the master up again.
  const subscriber = client.duplicate({ socketTimeout: PING_TIMEOUT, autoResubscribe: false, lazyConnect: false });
  subscriber.on("ready", () => subscriber.subscribe(channel).catch(onError));
  subscriber.on("message", (_channel, message) => onMessage(message));
  subscriber.on("error", onError);

  const timer = setInterval(() => {
    if (subscriber.status === "ready") subscriber.ping().catch(onError);
  }, PING_INTERVAL);

  return () => {
    clearInterval(timer);
    subscriber.disconnect();
  };
}
