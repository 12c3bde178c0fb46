"""Runs prometheus-kafka-consumer-group-exporter with its own arguments, but on loopback only. "driver version" prints its version."""

import functools
import sys
from importlib.metadata import version

import prometheus_kafka_consumer_group_exporter as exporter

if sys.argv[1:] == ["version"]:
    print("prometheus-kafka-consumer-group-exporter", version("prometheus-kafka-consumer-group-exporter"))
else:
    exporter.start_http_server = functools.partial(exporter.start_http_server, addr="127.0.0.1")
    exporter.main()
