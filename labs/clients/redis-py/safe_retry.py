"""An increment that is safe to retry. Run this file in the drill, like `fixed.py`."""

from uuid import uuid4

from redis.backoff import ExponentialWithJitterBackoff
from redis.exceptions import (
    AskError,
    ClusterDownError,
    ConnectionError,
    TimeoutError,
    TryAgainError,
    WatchError,
)
from redis.retry import Retry

from fixed import connect_cluster, connect_sentinel
from wrapper import Client, connect, serve

# ANCHOR: pattern
# In seconds. A retry that comes later than this is applied again.
RETRY_WINDOW = 3600

RETRY = Retry(
    ExponentialWithJitterBackoff(base=0.1, cap=1),
    retries=15,
    supported_errors=(ConnectionError, TimeoutError, WatchError, AskError, TryAgainError, ClusterDownError),
)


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

    return RETRY.call_with_retry(attempt, fail=lambda error: None)
    # ANCHOR_END: pattern


if __name__ == "__main__":
    client = connect(connect_sentinel, connect_cluster)
    serve(client.get, lambda key: increment_once(client, key, uuid4().hex))
