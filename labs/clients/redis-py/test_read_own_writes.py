"""Tests `read_own_writes.py`. Run it through `test_patterns.py`."""

from unittest.mock import patch

from redis import RedisCluster
from redis.cluster import LoadBalancingStrategy

from read_own_writes import read, write
from test_nodes import HOST, PORT, Cluster, Pair

KEY = "{shop}:name"
KEY_IN_SLOT_0 = "{06S}:name"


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


class ReadOwnWritesInCluster(Cluster):
    def assert_reads(self, key, written, value, from_master):
        with patch.object(self.cluster, "get", wraps=self.cluster.get) as get_from_master:
            self.assertEqual(read(self.cluster, self.cluster, key, written), value)
        self.assertEqual(get_from_master.called, from_master)

    def test_the_replica_answers_only_if_it_has_the_write(self):
        old = write(self.cluster, KEY, "old")
        self.synchronise()
        self.hold_replica()
        new = write(self.cluster, KEY, "new")
        # Only the replica still has the old value.
        self.assert_reads(KEY, old, "old", from_master=False)
        self.assert_reads(KEY, new, "new", from_master=True)
        self.replica.client_unpause()
        self.synchronise()
        self.assert_reads(KEY, new, "new", from_master=False)

        with self.subTest("a client that might fall back to a replica is refused"):
            strategy = LoadBalancingStrategy.ROUND_ROBIN
            balanced = self.enterContext(RedisCluster(HOST, PORT, load_balancing_strategy=strategy))
            self.assertRaises(ValueError, read, balanced, balanced, KEY, new)
        with self.subTest("the shard has no replica"):
            written = write(self.cluster, KEY_IN_SLOT_0, "other")
            self.assertNotEqual(written.replication_id, new.replication_id)
            self.assert_reads(KEY_IN_SLOT_0, written, "other", from_master=True)
        with self.subTest("the position belongs to another shard"):
            self.assert_reads(KEY, written, "new", from_master=True)
        with self.subTest("the replica is down"):
            self.replica.shutdown(nosave=True)
            self.assert_reads(KEY, new, "new", from_master=True)

    def test_a_key_is_found_while_its_slot_migrates(self):
        slot = self.cluster.keyslot(KEY)
        self.other.cluster("SETSLOT", slot, "IMPORTING", self.master.cluster("MYID"))
        self.master.cluster("SETSLOT", slot, "MIGRATING", self.other.cluster("MYID"))
        written = write(self.cluster, KEY, "new")
        self.synchronise()
        self.assert_reads(KEY, written, "new", from_master=True)
