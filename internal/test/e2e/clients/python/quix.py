"""A program of Quix Streams that keeps counts and sums.

    driver version
    driver totals --bootstrap B --state FOLDER

reads the JSON records {"u": user, "n": number} of the topic "events". It counts and sums them for each user, and for
each user and second of event time. The results go to the topics "totals" and "seconds". The events have no keys, so
they pass through a repartition topic. FOLDER has the state, and changelog topics have a copy of it. SIGTERM ends it.
"""

import argparse
from datetime import datetime, timezone
from importlib.metadata import version

from quixstreams import Application
from quixstreams.dataframe.windows import Count, Sum


def add(event, state):
    old = state.get("total", {"c": 0, "s": 0})
    total = {"u": event["u"], "c": old["c"] + 1, "s": old["s"] + event["n"]}
    state.set("total", total)
    return total


def with_window(total, user, timestamp, headers):
    start = datetime.fromtimestamp(total["start"] / 1000, timezone.utc)
    return {"w": start.strftime("%Y-%m-%dT%H:%M:%SZ"), "u": user, "c": total["c"], "s": total["s"]}


def main():
    top = argparse.ArgumentParser()
    verbs = top.add_subparsers(dest="verb", required=True)
    verbs.add_parser("version")
    totals = verbs.add_parser("totals")
    for option in ("bootstrap", "state"):
        totals.add_argument("--" + option, required=True)
    args = top.parse_args()
    if args.verb == "version":
        print("quixstreams", version("quixstreams"))
        return

    app = Application(
        broker_address=args.bootstrap,
        consumer_group="quix",
        state_dir=args.state,
        auto_offset_reset="earliest",
        commit_interval=1.0,
        producer_extra_config={"linger.ms": 50, "batch.size": 1_000_000},
    )
    events = app.dataframe(app.topic("events", value_deserializer="json")).group_by("u")
    events.apply(add, stateful=True).to_topic(app.topic("totals", value_serializer="json"))
    (
        events.tumbling_window(duration_ms=1000, grace_ms=3_600_000)
        .agg(c=Count(), s=Sum("n"))
        .current()
        .apply(with_window, metadata=True)
        .to_topic(app.topic("seconds", value_serializer="json"))
    )
    app.run()


main()
