"""redis-py with short timeouts, and without retries that could apply a write twice.

These settings belong to the version in `requirements.txt`. With another, run the drill first.
"""

import os
from typing import Any

from redis import ReadOnlyError, Redis, RedisCluster, Sentinel
from redis.backoff import NoBackoff
from redis.cluster import ClusterNode
from redis.retry import Retry

from wrapper import Addresses, connect, serve

# ANCHOR: fixed
# ANCHOR: deployment
# The drill needs none of these variables.
MASTER_NAME = os.getenv("MASTER_NAME", "mymaster")
NODE_PASSWORD = os.getenv("NODE_PASSWORD")
SENTINEL_PASSWORD = os.getenv("SENTINEL_PASSWORD")

# In seconds. It must be longer than your slowest command, including a blocking one.
TIMEOUT = 2

# After a timeout or a closed connection, raise the error instead of sending the command again.
# The cluster client still follows MOVED and ASK, which mean that the command was not executed.
NO_RETRY = Retry(NoBackoff(), retries=0)

SETTINGS: dict[str, Any] = {
    "socket_connect_timeout": TIMEOUT,
    "socket_timeout": TIMEOUT,
    "retry": NO_RETRY,
    "decode_responses": True,
}


def connect_sentinel(sentinels: Addresses) -> Redis:
    # The sentinels need the timeouts too.
    group = Sentinel(sentinels, sentinel_kwargs={"password": SENTINEL_PASSWORD, **SETTINGS})
    return group.master_for(MASTER_NAME, password=NODE_PASSWORD, **SETTINGS)


def connect_cluster(seeds: Addresses) -> RedisCluster:
    nodes = [ClusterNode(host, port) for host, port in seeds]
    return RedisCluster(startup_nodes=nodes, password=NODE_PASSWORD, **SETTINGS)
    # ANCHOR_END: deployment


def connect_endpoint(addresses: Addresses) -> Redis:
    # With no retries, `retry_on_error` only closes the connection.
    return Redis(*addresses[0], password=NODE_PASSWORD, retry_on_error=[ReadOnlyError], **SETTINGS)
    # ANCHOR_END: fixed


if __name__ == "__main__":
    client = connect(connect_sentinel, connect_cluster, connect_endpoint)
    serve(client.get, client.incr)
