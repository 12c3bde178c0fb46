#!/usr/bin/env bash
# Installs Apache Flink and the jobs of internal/test/e2e/clients/flink: $cache/clients/flink/driver CLASS ARG...
# It also installs Flink's SQL client, which needs no cluster here: $cache/clients/flink/sql-client.sh ARG...
# The JVM uses only its fast compiler, because the jobs run for seconds.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/cache.sh
scripts/java-jobs.sh flink -Xmx512m -XX:TieredStopAtLevel=1

home=$cache/clients/flink
lock "$home"
stamp=$(sha256sum < scripts/clients/flink.sh)
[ "$(cat "$home/conf/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

# These are the settings of Flink's distribution. Set nothing else: a command in the docs must bring the options that it needs.
mkdir -p "$home/conf"
cat > "$home/conf/config.yaml" <<C
jobmanager.bind-host: localhost
jobmanager.rpc.address: localhost
parallelism.default: 1
rest.address: localhost
taskmanager.bind-host: localhost
taskmanager.host: localhost
C

# The distribution opens these packages too, and also keeps its log off the terminal.
opens=$(printf -- '--add-opens=java.base/%s=ALL-UNNAMED ' java.{io,lang,lang.reflect,net,nio,text,time,util} \
  java.util.concurrent{,.atomic,.locks} sun.nio.ch)
cat > "$home/sql-client.sh" <<S
#!/bin/sh
export FLINK_CONF_DIR="$home/conf"
tmp=\${TMPDIR:-/tmp}
exec "$home/driver" $opens-Djava.io.tmpdir="\$tmp" -Duser.home="\${HOME:-\$tmp}" \\
  -Dorg.slf4j.simpleLogger.logFile="\$tmp/flink-sql-client.log" org.apache.flink.table.client.SqlClient "\$@"
S
chmod +x "$home/sql-client.sh"
echo "$stamp" > "$home/conf/stamp"
