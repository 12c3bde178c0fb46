#!/usr/bin/env bash
# Apache Kafka's Java client with its command-line tools, and its driver for the tests of clients:
#   java.sh [NAME ARTIFACT...]    another version of the client, under another name
# The driver is $cache/clients/NAME/driver, and $cache/clients/NAME/jars has the jars for java -cp.
# An old client names the Java that it needs, as in OLD_JAVA=17: with Java 25 it can't log in. That one comes from conda-forge.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/cache.sh
if [ $# -eq 0 ]; then
  set -- java org.apache.kafka:kafka_2.13:4.3.1 org.apache.kafka:kafka-tools:4.3.1 org.apache.logging.log4j:log4j-slf4j-impl:2.25.4
fi
name=$1
shift

home=$cache/clients/$name
lock "$home"
sources=(internal/test/e2e/clients/java/{Driver,Applications}.java)
scripts/maven.sh "$home/jars" "$@"
bin=
[ -z "${OLD_JAVA:-}" ] || bin=$(scripts/conda.sh "java-$OLD_JAVA" "openjdk=$OLD_JAVA" 9>&-)/bin/
stamp="$* $bin $(cat "${sources[@]}" scripts/clients/java.sh | sha256sum)"
[ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

rm -rf "$home/classes"
"${bin}javac" -nowarn -d "$home/classes" -cp "$home/jars/*" "${sources[@]}"
cat > "$home/log4j2.properties" <<'L'
rootLogger.level = ${sys:driver.logLevel:-WARN}
rootLogger.appenderRef.err.ref = err
appender.err.type = Console
appender.err.name = err
appender.err.target = SYSTEM_ERR
appender.err.layout.type = PatternLayout
appender.err.layout.pattern = [%d] %p %m (%c)%n
L
cat > "$home/driver" <<D
#!/bin/sh
exec "${bin}java" -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dlog4j2.configurationFile="$home/log4j2.properties" \\
  -cp "$home/classes:$home/jars/*" Driver "\$@"
D
chmod +x "$home/driver"
echo "$stamp" > "$home/stamp"
