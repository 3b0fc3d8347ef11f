"""An increment that is safe to retry. Run this file in the drill, like `fixed.py`."""

from time import monotonic
from uuid import uuid4

from redis.backoff import ExponentialWithJitterBackoff
from redis.exceptions import (
    AskError,
    ClusterDownError,
    ConnectionError,
    RedisClusterUnreachableError,
    TimeoutError,
    TryAgainError,
    WatchError,
)
from redis.retry import Retry

from fixed import connect_cluster, connect_endpoint, connect_sentinel
from wrapper import Client, connect, serve

# READONLY needs no entry: the clients of `fixed.py` close that connection, and raise a WatchError.
TRANSIENT_ERRORS = (
    ConnectionError,
    TimeoutError,
    WatchError,
    AskError,
    TryAgainError,
    ClusterDownError,
    RedisClusterUnreachableError,
)

# ANCHOR: pattern
# In seconds. A retry that comes later than this is applied again.
RETRY_WINDOW = 3600
# It must outlast a failover.
RETRY_TIMEOUT = 120

RETRY = Retry(ExponentialWithJitterBackoff(base=0.1, cap=1), retries=-1, supported_errors=TRANSIENT_ERRORS)


def increment_once(client: Client, key: str, request_id: str) -> int:
    """Increments `key` unless this request has done so already, and returns the current value."""
    # In a cluster, `key` needs a hash tag, so that both keys are in one slot.
    idempotency_key = f"{key}:request:{request_id}"

    def attempt() -> int:
        with client.pipeline(transaction=True) as transaction:
            transaction.watch(idempotency_key)
            if transaction.exists(idempotency_key):
                return int(transaction.get(key) or 0)
            transaction.multi()
            transaction.incr(key)
            transaction.set(idempotency_key, 1, ex=RETRY_WINDOW)
            return int(transaction.execute()[0])

    deadline = monotonic() + RETRY_TIMEOUT
    return RETRY.call_with_retry(attempt, fail=lambda _: None, is_retryable=lambda _: monotonic() < deadline)
    # ANCHOR_END: pattern


if __name__ == "__main__":
    client = connect(connect_sentinel, connect_cluster, connect_endpoint)
    serve(client.get, lambda key: increment_once(client, key, uuid4().hex))
