#!/usr/bin/env bash
# Installs Apache Spark with Iceberg, as a reader of tables: $cache/clients/spark-sql/driver Queries SETTINGS
exec "$(dirname "$0")/../java-jobs.sh" spark-sql -Xmx768m -XX:TieredStopAtLevel=1 --sun-misc-unsafe-memory-access=allow \
  --add-opens=java.base/{java.nio,sun.nio.ch,sun.util.calendar}=ALL-UNNAMED
