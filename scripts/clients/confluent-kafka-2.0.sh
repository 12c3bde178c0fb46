#!/usr/bin/env bash
# librdkafka 2.0, which infers a cluster's features from the oldest versions that it supports.
OLD_PYTHON=3.11 exec "$(dirname "$0")/../python-client.sh" confluent-kafka-2.0 confluent.py confluent-kafka==2.0.2
