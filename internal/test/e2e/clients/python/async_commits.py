"""A member of a consumer group that makes 100 asynchronous commits a second with librdkafka: the offsets 1 to COUNT of partition 0.

    async_commits.py BOOTSTRAP TOPIC PROTOCOL COUNT
"""

import sys
import time

from confluent_kafka import Consumer, TopicPartition

from conversation import say


def main(bootstrap, topic, protocol, count):
    answered = []

    def committed(error, partitions):
        error = error or partitions[0].error
        if error:
            say("error", code=error.code(), name=error.name(), message=error.str())
        answered.append(partitions[0].offset)

    consumer = Consumer({
        "bootstrap.servers": bootstrap,
        "group.id": protocol,
        "group.protocol": protocol,
        "enable.auto.commit": False,
        "on_commit": committed,
        **({"session.timeout.ms": 10_000, "heartbeat.interval.ms": 1000} if protocol == "classic" else {}),
    })
    consumer.subscribe([topic], on_lost=lambda *_: say("error", message="the partitions are lost"))
    while not consumer.assignment():
        consumer.poll(0.1)
    began = time.monotonic()
    for offset in range(1, count + 1):
        consumer.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=True)
        consumer.poll(max(0, began + offset / 100 - time.monotonic()))
    stored = consumer.committed([TopicPartition(topic, 0)], timeout=60)[0].offset  # behind the last commits, which have no answer yet
    while len(answered) < count:
        consumer.poll(0.1)
    if answered != sorted(answered):
        say("error", message="commits were answered out of order")
    say("done", offset=stored, partitions=[p.partition for p in consumer.assignment()])
    consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:4], int(sys.argv[4]))
