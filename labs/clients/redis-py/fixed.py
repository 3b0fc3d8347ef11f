"""redis-py with short timeouts, and without retries that could apply a write twice."""

from redis import Redis, RedisCluster, Sentinel
from redis.backoff import NoBackoff
from redis.cluster import ClusterNode
from redis.retry import Retry

from wrapper import Addresses, connect, serve

# ANCHOR: fixed
# In seconds. It must be longer than your slowest command, including a blocking one.
TIMEOUT = 2

# After a timeout or a closed connection, raise the error instead of sending the command again.
# The cluster client still follows MOVED and ASK, which mean that the command was not executed.
NO_RETRY = Retry(NoBackoff(), retries=0)


def connect_sentinel(sentinels: Addresses) -> Redis:
    # These timeouts apply to the sentinels too.
    group = Sentinel(sentinels, socket_connect_timeout=TIMEOUT, socket_timeout=TIMEOUT)
    return group.master_for("mymaster", retry=NO_RETRY, decode_responses=True)


def connect_cluster(seeds: Addresses) -> RedisCluster:
    return RedisCluster(
        startup_nodes=[ClusterNode(host, port) for host, port in seeds],
        socket_connect_timeout=TIMEOUT,
        socket_timeout=TIMEOUT,
        retry=NO_RETRY,
        decode_responses=True,
    )
    # ANCHOR_END: fixed


if __name__ == "__main__":
    client = connect(connect_sentinel, connect_cluster)
    serve(client.get, client.incr)
