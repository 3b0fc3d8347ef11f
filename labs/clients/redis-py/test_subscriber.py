"""Tests subscribers and blocked workers, with Sentinel. Run it through `test_patterns.py`."""

import signal
from pathlib import Path
from threading import Thread
from unittest.mock import patch

from redis import ConnectionError, RedisError, ResponseError, Sentinel, TimeoutError

from fixed import SETTINGS, TIMEOUT, connect_sentinel
from subscriber import listen
from test_nodes import HOST, PORT, Pair, wait_until

SENTINEL_PORT = PORT + 2
SENTINELS = [(HOST, SENTINEL_PORT)]
IOREDIS = Path(__file__).resolve().parents[1] / "ioredis" / "test-subscribers.mjs"

# Each subscriber has a channel of its own.
WITH_DEADLINE = ["ping", "ioredis-ping"]
WITHOUT_DEADLINE = ["plain", "health-check", "ioredis-plain"]
CHANNELS = WITH_DEADLINE + WITHOUT_DEADLINE


class FrozenMaster(Pair):
    def setUp(self):
        super().setUp()
        config = f"sentinel monitor mymaster {HOST} {PORT} 1\n"
        self.sentinel = self.start(SENTINEL_PORT, "--sentinel", config=config)
        # The messages and errors that each client has seen.
        self.events = {name: [] for name in [*CHANNELS, "worker"]}
        self.empty_polls = 0
        self.enterContext(patch("subscriber.logger.warning", lambda *args: self.events["ping"].append(args)))

    def subscribe_with_ping(self):
        for message in listen(connect_sentinel(SENTINELS), "ping"):
            self.events["ping"].append(message)
            if message == "after":
                return

    def subscribe_without_deadline(self, channel, **options):
        client = Sentinel(SENTINELS, **SETTINGS).master_for("mymaster", **options)
        try:
            with client.pubsub(ignore_subscribe_messages=True) as subscription:
                subscription.subscribe(channel)
                while True:
                    if message := subscription.get_message(timeout=0.5):
                        self.events[channel].append(message["data"])
        except RedisError as error:
            self.events[channel].append(error)

    def record_lines(self, process):
        for line in process.stdout:
            channel, event = line.strip().split(" ", 1)
            self.events[channel].append(event)

    def work(self):
        client = connect_sentinel(SENTINELS)
        while "after" not in self.events["worker"]:
            try:
                if job := client.blpop("jobs", timeout=TIMEOUT / 2):
                    self.events["worker"].append(job[1])
                else:
                    self.empty_polls += 1
            except (ConnectionError, TimeoutError) as error:
                self.events["worker"].append(error)

    def start_clients(self):
        ioredis = self.spawn(["node", IOREDIS, str(SENTINEL_PORT)])
        for client in [
            self.subscribe_with_ping,
            lambda: self.subscribe_without_deadline("plain"),
            lambda: self.subscribe_without_deadline("health-check", health_check_interval=1),
            lambda: self.record_lines(ioredis),
            self.work,
        ]:
            Thread(target=client, daemon=True).start()

    def deliver(self, master, channels, text):
        """Sends `text` to the subscribers of `channels` and to the worker, and waits until all have it."""
        for channel in channels:
            wait_until(lambda channel=channel: master.publish(channel, text))
        master.rpush("jobs", text)
        wait_until(lambda: all(text in self.events[name] for name in [*channels, "worker"]))

    def try_failover(self):
        try:
            return self.sentinel.execute_command("SENTINEL", "FAILOVER", "mymaster")
        except ResponseError as error:
            self.assertIn("NOGOOD", str(error))
            return False

    def test_only_clients_with_a_deadline_reach_the_new_master(self):
        self.start_clients()
        self.deliver(self.master, CHANNELS, "before")
        # A healthy master causes no error, even if it is idle for longer than all timeouts.
        polls = self.empty_polls
        wait_until(lambda: self.empty_polls >= polls + 4)
        self.assertEqual(self.events, {name: ["before"] for name in self.events})

        self.synchronise()
        self.master.process.send_signal(signal.SIGSTOP)
        # The failover waits for two errors from each, so that they first reconnect to the frozen master.
        wait_until(lambda: all(len(self.events[name]) >= 3 for name in [*WITH_DEADLINE, "worker"]))
        wait_until(self.try_failover)
        # The sentinel closes the replica's connections when it promotes it.
        wait_until(lambda: self.sentinel.sentinel_master("mymaster")["port"] == PORT + 1)
        self.replica.connection_pool.disconnect()
        self.deliver(self.replica, WITH_DEADLINE, "after")

        for channel in WITHOUT_DEADLINE:
            self.assertEqual(self.replica.publish(channel, "after"), 0, channel)
            self.assertEqual(self.events[channel], ["before"], channel)
