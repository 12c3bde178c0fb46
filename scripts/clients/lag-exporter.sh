#!/usr/bin/env bash
# A Prometheus exporter of the lag of consumer groups. It needs kafka-python 2.0.
OLD_PYTHON=3.11 exec "$(dirname "$0")/../python-client.sh" lag-exporter lag_exporter.py \
  prometheus-kafka-consumer-group-exporter==0.5.5 javaproperties==0.8.2 jog==0.1.1 kafka-python==2.0.2 prometheus_client==0.27.0
