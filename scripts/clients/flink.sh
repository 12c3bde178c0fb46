#!/usr/bin/env bash
# Installs Apache Flink and the jobs of internal/test/e2e/clients/flink: .cache/clients/flink/driver CLASS ARG...
# The JVM uses only its fast compiler, because the jobs run for seconds.
exec "$(dirname "$0")/../java-jobs.sh" flink -Xmx512m -XX:TieredStopAtLevel=1
