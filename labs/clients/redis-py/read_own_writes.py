"""Reads from a replica, but never returns a value that is older than the caller's own write."""

from typing import NamedTuple

from redis import Redis, RedisError


# ANCHOR: pattern
class Position(NamedTuple):
    """A point in the replication stream. Keep it in the user's session."""

    replication_id: str
    offset: int


def write(master: Redis, key: str, value: str) -> Position:
    # Not a transaction, because the offset advances only after EXEC.
    pipeline = master.pipeline(transaction=False)
    pipeline.set(key, value)
    pipeline.info("replication")
    _, info = pipeline.execute()
    return Position(info["master_replid"], info["master_repl_offset"])


def read(master: Redis, replica: Redis, key: str, written: Position) -> object:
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
