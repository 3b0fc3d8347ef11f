"""Tests `safe_retry.py`. Run it through `test_patterns.py`."""

import socket
from contextlib import contextmanager
from time import monotonic
from types import SimpleNamespace
from unittest.mock import patch

from redis import ConnectionError
from redis.client import Pipeline
from redis.exceptions import RedisClusterUnreachableError

from fixed import connect_endpoint
from safe_retry import RETRY_TIMEOUT, RETRY_WINDOW, increment_once
from test_nodes import HOST, PORT, Cluster, Pair, count_replicas


@contextmanager
def virtual_clock(at=0, action=lambda: None):
    """Makes the backoff advance a clock instead of sleeping, and calls `action` when the clock passes `at`."""
    clock = SimpleNamespace(now=0)

    def advance(seconds):
        if clock.now <= at < clock.now + seconds:
            action()
        clock.now += seconds
        assert clock.now < RETRY_WINDOW / 10, "the retries do not end"

    with (
        patch("safe_retry.monotonic", lambda: clock.now),
        patch("redis.retry.sleep", advance),
        # The cluster client limits how often it reloads the slot table.
        patch("time.monotonic", lambda: monotonic() + clock.now),
    ):
        yield clock


class SafeRetry(Pair):
    def test_each_request_counts_once(self):
        values = [increment_once(self.master, "orders", request) for request in ["a", "a", "b", "a"]]
        self.assertEqual(values, [1, 1, 2, 2])

    def test_a_delayed_attempt_between_the_check_and_exec_is_noticed(self):
        multi, delayed = Pipeline.multi, ["a"]

        def overtaken(pipeline):
            if delayed:
                increment_once(self.master, "orders", delayed.pop())
            multi(pipeline)

        with patch.object(Pipeline, "multi", overtaken):
            self.assertEqual(increment_once(self.master, "orders", "a"), 1)
        self.assertEqual(delayed, [])

    def test_a_failover_loses_the_increment_and_its_request_id_together(self):
        self.promote_replica()
        self.assertEqual(increment_once(self.master, "orders", "a"), 1)
        self.assertEqual(self.replica.keys("orders*"), [])
        self.assertEqual(increment_once(self.replica, "orders", "a"), 1)

    def test_wait_tells_whether_a_replica_has_the_write(self):
        self.hold_replica()
        increment_once(self.master, "orders", "a")
        self.assertEqual(count_replicas(self.master, 100), 0)
        self.replica.client_unpause()
        self.synchronise()
        self.promote_replica()
        self.assertEqual(self.replica.get("orders"), "1")
        self.assertEqual(increment_once(self.replica, "orders", "a"), 1)


class SafeRetryOnEndpoint(Pair):
    def setUp(self):
        super().setUp()
        self.client = self.enterContext(connect_endpoint([(HOST, PORT)]))
        self.assertEqual(increment_once(self.client, "orders", "a"), 1)
        self.synchronise()

    def fail_over(self):
        """As after a change in DNS, only new connections reach the new master."""
        self.promote_replica()
        addresses = socket.getaddrinfo(HOST, PORT + 1, type=socket.SOCK_STREAM)
        self.enterContext(patch("socket.getaddrinfo", return_value=addresses))

    def test_the_retries_outlast_a_failover_of_a_minute(self):
        self.master.shutdown(nosave=True, now=True)
        with virtual_clock(60, self.fail_over):
            self.assertEqual(increment_once(self.client, "orders", "b"), 2)
        self.assertEqual(self.replica.get("orders"), "2")

    def test_the_retries_end_at_the_deadline(self):
        self.master.shutdown(nosave=True, now=True)
        with virtual_clock() as clock, self.assertRaises(ConnectionError):
            increment_once(self.client, "orders", "b")
        self.assertAlmostEqual(clock.now, RETRY_TIMEOUT, delta=1)

    def test_readonly_leads_to_a_new_connection(self):
        self.fail_over()
        self.master.replicaof(HOST, PORT + 1)
        with virtual_clock() as clock:
            self.assertEqual(increment_once(self.client, "orders", "b"), 2)
        self.assertGreater(clock.now, 0)
        self.assertEqual(self.replica.get("orders"), "2")


class SafeRetryInCluster(Cluster):
    def test_the_retries_find_the_promoted_replica(self):
        self.assertEqual(increment_once(self.cluster, "{shop}:orders", "a"), 1)
        self.synchronise()
        self.master.shutdown(nosave=True, now=True)
        self.promote_replica()
        self.assertEqual(increment_once(self.cluster, "{shop}:orders", "b"), 2)

    def test_the_retries_continue_while_no_node_is_reachable(self):
        for node in [self.master, self.replica, self.other]:
            node.shutdown(nosave=True, now=True)
        with virtual_clock() as clock, self.assertRaises(RedisClusterUnreachableError):
            increment_once(self.cluster, "{shop}:orders", "a")
        self.assertGreaterEqual(clock.now, RETRY_TIMEOUT)
