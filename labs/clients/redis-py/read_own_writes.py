"""Reads from a replica, but never returns a value that is older than the caller's own write.

In a cluster, pass one `RedisCluster` as both `master` and `replica`, and keep a position for each shard.
"""

from typing import NamedTuple

from redis import Redis, RedisCluster, RedisError

Client = Redis | RedisCluster


# ANCHOR: pattern
class Position(NamedTuple):
    """A point in the replication stream. Keep it in the user's session."""

    replication_id: str
    offset: int


def write(master: Client, key: str, value: str) -> Position:
    if isinstance(master, RedisCluster):
        return write_in_cluster(master, key, value)
    # Not a transaction, because the offset advances only after EXEC.
    pipeline = master.pipeline(transaction=False)
    pipeline.set(key, value)
    pipeline.info("replication")
    _, info = pipeline.execute()
    return Position(info["master_replid"], info["master_repl_offset"])


def read(master: Client, replica: Client, key: str, written: Position) -> object:
    if isinstance(master, RedisCluster):
        return read_in_cluster(master, key, written)
    # A pipeline uses one connection, so both replies come from the same replica.
    pipeline = replica.pipeline(transaction=False)
    pipeline.info("replication")
    pipeline.get(key)
    try:
        info, value = pipeline.execute()
    except RedisError:
        return master.get(key)
    if info["master_replid"] == written.replication_id and info["master_repl_offset"] >= written.offset:
        return value
    return master.get(key)
    # ANCHOR_END: pattern


def write_in_cluster(cluster: RedisCluster, key: str, value: str) -> Position:
    # SET comes first, because it corrects the slot table if the key has a new master.
    cluster.set(key, value)
    info = cluster.info("replication", target_nodes=cluster.get_node_from_key(key))
    return Position(info["master_replid"], info["master_repl_offset"])


def read_in_cluster(cluster: RedisCluster, key: str, written: Position) -> object:
    if cluster.load_balancing_strategy or cluster.read_from_replicas:
        raise ValueError("turn off load_balancing_strategy and read_from_replicas: GET must reach the master")
    replica = cluster.get_node_from_key(key, replica=True)
    if replica is None:
        return cluster.get(key)
    # Without READONLY, a replica replies MOVED. READWRITE undoes it, because the connection is pooled.
    pipeline = cluster.get_redis_connection(replica).pipeline(transaction=False)
    pipeline.readonly()
    pipeline.info("replication")
    pipeline.get(key)
    pipeline.readwrite()
    try:
        _, info, value, _ = pipeline.execute()
    except RedisError:
        return cluster.get(key)
    if info["master_replid"] != written.replication_id or info["master_repl_offset"] < written.offset:
        return cluster.get(key)
    # While a slot migrates, a replica may report a key as missing that has moved to another shard.
    return cluster.get(key) if value is None else value
