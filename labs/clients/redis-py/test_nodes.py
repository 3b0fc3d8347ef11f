"""Starts the real nodes on which `test_patterns.py` runs its tests."""

import os
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from redis import Redis

from fixed import NO_RETRY, connect_cluster

SERVER, PORT = sys.argv[1], int(sys.argv[2])
# What this server needs in cluster mode, such as "--cluster-bus-port-protected-mode no" for Redis 8.12.
CLUSTER_FLAGS = os.environ.get("CLUSTER_FLAGS", "").split()
HOST = "127.0.0.1"
POLL_INTERVAL = 0.02


def count_replicas(master, timeout):
    """WAIT refers to the writes of its own connection, so this writes first."""
    return master.pipeline(transaction=False).incr("{shop}:marker").wait(1, timeout).execute()[1]


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "the condition did not hold within 60 s"
        time.sleep(POLL_INTERVAL)


class Nodes(unittest.TestCase):
    def start(self, port, *options, config=""):
        options = ["--bind", HOST, "--port", str(port), "--repl-diskless-sync-delay", "0", *options]
        folder = self.enterContext(tempfile.TemporaryDirectory())
        path = Path(folder, "node.conf")
        path.write_text(config)
        process = self.spawn([SERVER, path, *options], cwd=folder)
        ready = "+monitor" if "--sentinel" in options else "Ready to accept connections"
        self.assertTrue(any(ready in line for line in process.stdout), f"port {port}")
        node = Redis(HOST, port, socket_timeout=90, retry=NO_RETRY, decode_responses=True)
        node.process = process
        return self.enterContext(node)

    def spawn(self, command, cwd=None):
        process = self.enterContext(subprocess.Popen(command, cwd=cwd, stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def synchronise(self):
        # Before the first synchronisation, WAIT may count a replica that lacks the marker, so it runs twice.
        for _ in range(2):
            self.assertEqual(count_replicas(self.master, 60_000), 1)

    def hold_replica(self):
        self.replica.client_pause(600_000, all=False)


class Pair(Nodes):
    def setUp(self):
        self.master = self.start(PORT)
        self.replica = self.start(PORT + 1, "--replicaof", HOST, str(PORT))
        self.synchronise()

    def promote_replica(self):
        self.replica.replicaof("NO", "ONE")


class Cluster(Nodes):
    """`other` has slot 0 and no replica. `master` has all remaining slots, and `replica` replicates it."""

    def setUp(self):
        nodes = [self.start(PORT + index, "--cluster-enabled", "yes", *CLUSTER_FLAGS) for index in range(3)]
        self.master, self.replica, self.other = nodes
        self.other.cluster("ADDSLOTS", 0)
        self.master.cluster("ADDSLOTSRANGE", 1, 16383)
        # With a greater epoch than its master, Redis 8.12 can take the replica's packets for stale ones.
        for index, node in enumerate([self.replica, self.master, self.other]):
            node.cluster("SET-CONFIG-EPOCH", index + 1)
        for index, node in enumerate(nodes):
            node.cluster("MEET", HOST, PORT + (index + 1) % 3)
        wait_until(lambda: all(node.cluster("INFO")["cluster_state"] == "ok" for node in nodes))
        self.replica.cluster("REPLICATE", self.master.cluster("MYID"))
        self.synchronise()
        # CLUSTER SLOTS lists a replica only after its offset is known, and the replica knows that first.
        self.cluster = self.enterContext(connect_cluster([(HOST, PORT + 1)]))
        self.assertEqual(len(self.cluster.get_replicas()), 1)

    def promote_replica(self):
        self.replica.cluster("FAILOVER", "TAKEOVER")
