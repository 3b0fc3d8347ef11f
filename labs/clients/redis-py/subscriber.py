"""A subscriber that notices a frozen master. Give it a client from `connect_sentinel` in `fixed.py`.

A subscriber waits for no reply, so `socket_timeout` never expires. `health_check_interval` does not help,
because it sends a PING, but sets no deadline for the reply.
"""

import logging
from collections.abc import Iterator
from time import sleep

from redis import ConnectionError, Redis, TimeoutError
from redis.backoff import ExponentialWithJitterBackoff

# In seconds.
PING_INTERVAL = 1
PING_TIMEOUT = 2

BACKOFF = ExponentialWithJitterBackoff(base=0.1, cap=1)

logger = logging.getLogger(__name__)


def listen(client: Redis, channel: str) -> Iterator[object]:
    """Yields the messages of `channel`. Those published before it has subscribed again are lost."""
    failures = 0
    while True:
        try:
            # Leaving this block closes the connection, so the next one looks the master up again.
            with client.pubsub() as subscription:
                subscription.subscribe(channel)
                while True:
                    message = subscription.get_message(timeout=PING_INTERVAL)
                    if message is None:
                        subscription.ping()
                        message = subscription.get_message(timeout=PING_TIMEOUT)
                    if message is None:
                        raise TimeoutError("no reply to PING")
                    failures = 0
                    if message["type"] == "message":
                        yield message["data"]
        except (ConnectionError, TimeoutError) as error:
            logger.warning("Subscribing to %s again: %s", channel, error)
            failures += 1
            sleep(BACKOFF.compute(failures))
