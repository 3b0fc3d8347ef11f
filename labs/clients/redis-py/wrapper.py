"""Connects a redis-py client to `cargo workbook drill client`."""

import sys
from collections.abc import Callable

from redis import Redis, RedisCluster
from redis.exceptions import RedisClusterException, RedisError

Addresses = list[tuple[str, int]]
Client = Redis | RedisCluster
Connector = Callable[[Addresses], Client]


# ANCHOR: wrapper
def connect(sentinel: Connector, cluster: Connector, endpoint: Connector | None = None) -> Client:
    option, text = sys.argv[1:]
    pairs = [address.split(":") for address in text.split(",")]
    connector = {"--sentinel": sentinel, "--node": cluster, "--endpoint": endpoint}[option]
    if connector is None:
        sys.exit(f"{option} is not supported")
    return connector([(host, int(port)) for host, port in pairs])


def serve(get: Callable[[str], object], incr: Callable[[str], object]) -> None:
    for line in sys.stdin:
        command, key = line.split()
        try:
            reply = incr(key) if command == "INCR" else get(key)
        except (RedisError, RedisClusterException) as error:
            reply = f"(error) {type(error).__name__}: {error}".replace("\n", " ")
        print("(nil)" if reply is None else reply, flush=True)
    # ANCHOR_END: wrapper
