"""Tests both patterns on two real nodes: `python test_patterns.py SERVER FIRST_PORT`."""

import subprocess
import sys
import tempfile
import unittest
from unittest.mock import patch

from redis import Redis
from redis.client import Pipeline

from fixed import NO_RETRY
from read_own_writes import read, write
from safe_retry import increment_once

SERVER, PORT = sys.argv[1], int(sys.argv[2])


def count_replicas(master, timeout):
    """WAIT refers to the writes of its own connection, so this writes first."""
    return master.pipeline(transaction=False).incr("marker").wait(1, timeout).execute()[1]


class Pair(unittest.TestCase):
    def start(self, port, *options):
        options = ["--bind", "127.0.0.1", "--port", str(port), "--repl-diskless-sync-delay", "0", *options]
        folder = self.enterContext(tempfile.TemporaryDirectory())
        node = self.enterContext(
            subprocess.Popen([SERVER, *options], cwd=folder, stdout=subprocess.PIPE, text=True)
        )
        self.addCleanup(node.kill)
        self.assertTrue(any("Ready to accept connections" in line for line in node.stdout), f"port {port}")
        return self.enterContext(
            Redis("127.0.0.1", port, socket_timeout=90, retry=NO_RETRY, decode_responses=True)
        )

    def setUp(self):
        self.master = self.start(PORT)
        self.replica = self.start(PORT + 1, "--replicaof", "127.0.0.1", str(PORT))
        self.synchronise()

    def synchronise(self):
        # Before the first synchronisation, WAIT may count a replica that lacks the marker, so it runs twice.
        for _ in range(2):
            self.assertEqual(count_replicas(self.master, 60_000), 1)

    def hold_replica(self):
        self.replica.client_pause(600_000, all=False)

    def promote_replica(self):
        self.replica.replicaof("NO", "ONE")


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


class ReadOwnWrites(Pair):
    def test_the_master_answers_while_the_replica_lags(self):
        write(self.master, "name", "old")
        self.synchronise()
        self.hold_replica()
        written = write(self.master, "name", "new")
        self.assertEqual(self.replica.get("name"), "old")
        self.assertEqual(read(self.master, self.replica, "name", written), "new")

    def test_the_replica_answers_once_it_has_the_write(self):
        written = write(self.master, "name", "new")
        self.synchronise()
        self.assertEqual(read(None, self.replica, "name", written), "new")

    def test_a_greater_offset_with_another_replication_id_proves_nothing(self):
        self.promote_replica()
        written = write(self.master, "name", "new")
        self.assertGreater(write(self.replica, "name", "other" * 100).offset, written.offset)
        self.assertEqual(read(self.master, self.replica, "name", written), "new")

    def test_the_master_answers_if_the_replica_is_down(self):
        written = write(self.master, "name", "new")
        self.replica.shutdown(nosave=True)
        self.assertEqual(read(self.master, self.replica, "name", written), "new")


unittest.main(argv=sys.argv[:1])
