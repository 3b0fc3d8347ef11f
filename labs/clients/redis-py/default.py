"""redis-py with its default settings. It can apply a write twice, so copy `fixed.py` instead."""

from redis import Redis, RedisCluster, Sentinel
from redis.cluster import ClusterNode

from wrapper import Addresses, connect, serve


# ANCHOR: default
def connect_sentinel(sentinels: Addresses) -> Redis:
    return Sentinel(sentinels).master_for("mymaster", decode_responses=True)


def connect_cluster(seeds: Addresses) -> RedisCluster:
    nodes = [ClusterNode(host, port) for host, port in seeds]
    return RedisCluster(startup_nodes=nodes, decode_responses=True)


def connect_endpoint(addresses: Addresses) -> Redis:
    return Redis(*addresses[0], decode_responses=True)


if __name__ == "__main__":
    client = connect(connect_sentinel, connect_cluster, connect_endpoint)
    serve(client.get, client.incr)
    # ANCHOR_END: default
