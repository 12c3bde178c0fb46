#!/usr/bin/env bash
# Installs PostgreSQL, and Kafka Connect with Debezium: $cache/clients/debezium/driver org.apache.kafka.connect.cli.ConnectStandalone ARG...
set -euo pipefail
"$(dirname "$0")/../apt.sh" postgresql
exec "$(dirname "$0")/../java-jobs.sh" debezium -Xmx384m -XX:TieredStopAtLevel=1
