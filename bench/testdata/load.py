"""One producer of librdkafka. bench/defaults.go describes its arguments and its output."""

import sys
import time

from confluent_kafka import KafkaException, Producer

topic, value, rate = sys.argv[1], bytes(int(sys.argv[2])), int(sys.argv[3])
warmup, measure = int(sys.argv[4]) / 1000, int(sys.argv[5]) / 1000
settings = dict(setting.split("=", 1) for setting in sys.argv[6:])
keys = [str(i).encode() for i in range(1000)]


def check(error, _):
    if error:
        raise KafkaException(error)


def send(producer, key, **more):
    while True:
        try:
            return producer.produce(topic, value, key, **more)
        except BufferError:
            producer.poll(0.001)


def at_rate(producer):
    first, sent, took, answers = int(rate * warmup), int(rate * (warmup + measure)), [], []
    start = time.monotonic()
    for i in range(sent):
        due = start + i / rate

        def done(error, record, i=i, due=due):
            check(error, record)
            answers.append(time.monotonic() - start)
            if i >= first:
                took.append(int((time.monotonic() - due) * 1e9))

        while (left := due - time.monotonic()) > 0:
            time.sleep(left)
        send(producer, keys[i % len(keys)], on_delivery=done)
        producer.poll(0)
    producer.flush()
    took.sort()
    return sent, sum(warmup <= at < warmup + measure for at in answers), took[len(took) // 2], took[len(took) * 99 // 100]


def at_full_speed(producer):
    sent, answered, start = 0, [], time.monotonic()
    for until in (start + warmup, start + warmup + measure):
        while time.monotonic() < until:
            for key in keys:
                send(producer, key)
            sent += len(keys)
            producer.poll(0)
        answered.append(sent - len(producer))
    producer.flush()
    return sent, answered[1] - answered[0], 0, 0


if rate == 0:  # with a call for each record, Python would be the limit
    settings |= {"delivery.report.only.error": True, "on_delivery": check}
client = Producer(settings)
client.list_topics(topic, timeout=30)
print(*(at_rate if rate else at_full_speed)(client))
