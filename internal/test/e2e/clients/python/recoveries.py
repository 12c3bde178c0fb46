"""Clients of librdkafka that must continue by themselves.

    recoveries.py jobs BOOTSTRAP TOPIC COUNT      jobs that send offsets in each transaction, until they are killed
    recoveries.py aborts BOOTSTRAP TOPIC ROUNDS   a producer that aborts two transactions with unsent batches, and then commits one
    recoveries.py member BOOTSTRAP TOPIC GROUP    a member of a classic consumer group, until it is killed
"""

import itertools
import random
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from conversation import say


def retry(call, *args, timeout=20):
    while True:
        try:
            return call(*args, timeout)
        except KafkaException as e:
            if not e.args[0].retriable():
                raise


def jobs(bootstrap, topic, count):
    printing = threading.Lock()

    def job(number):
        name, pauses = f"job-{number}", random.Random(number)
        producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": name})
        group = Consumer({"bootstrap.servers": bootstrap, "group.id": name}).consumer_group_metadata()
        retry(producer.init_transactions)
        for offset in itertools.count(1):
            try:
                producer.begin_transaction()
                producer.produce(topic, b"copy")
                retry(producer.send_offsets_to_transaction, [TopicPartition(topic, 0, offset)], group)
                retry(producer.commit_transaction)
                with printing:
                    say("committed", name=name)
            except KafkaException:
                retry(producer.abort_transaction)  # ends the job if the error is fatal
            time.sleep(pauses.random())

    for number in range(int(count)):
        threading.Thread(target=job, args=[number]).start()


def aborts(bootstrap, topic, rounds):
    # The timeout is shorter than the control plane waits for a missing batch, so such a wait fences the producer.
    producer = Producer({
        "bootstrap.servers": bootstrap, "transactional.id": "aborts", "transaction.timeout.ms": 30_000, "max.in.flight": 1, "linger.ms": 0,
    })
    retry(producer.init_transactions)
    for _ in range(int(rounds)):
        for _ in range(2):
            producer.begin_transaction()
            for _ in range(4):  # while one batch is in flight, the next gets its sequence numbers
                producer.produce(topic, b"aborted")
                producer.poll(0)
                time.sleep(0.01)
            retry(producer.abort_transaction, timeout=1)  # it may miss that the last batch is done
        producer.begin_transaction()
        producer.produce(topic, b"committed")
        retry(producer.commit_transaction)
        say("committed")


def member(bootstrap, topic, group):
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "session.timeout.ms": 30_000, "enable.auto.commit": False})
    consumer.subscribe([topic], on_assign=lambda *_: say("assigned"), on_lost=lambda *_: say("lost"))
    while True:
        consumer.poll(0.1)


if __name__ == "__main__":
    {"jobs": jobs, "aborts": aborts, "member": member}[sys.argv[1]](*sys.argv[2:])
