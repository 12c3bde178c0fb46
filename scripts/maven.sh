#!/usr/bin/env bash
# Downloads artifacts from Maven Central, with their dependencies at run time, to one folder:
#   maven.sh FOLDER GROUP:NAME:VERSION...
#   maven.sh FOLDER POM                     the artifacts in a pom.xml
# It does nothing if the folder has exactly these artifacts. Downloads are tried three times. Only one Maven runs at a time,
# because two would damage each other's files.
set -euo pipefail
[ $# -gt 1 ] || { echo "usage: maven.sh FOLDER GROUP:NAME:VERSION...|POM" >&2; exit 2; }
# shellcheck source=scripts/cache.sh
. "$(dirname "$0")/cache.sh"
folder=$1
shift
wanted=$*
[ ! -f "$1" ] || wanted=$(sha256sum <"$1")
installed() { [ "$(cat "$folder/artifacts" 2>/dev/null)" = "$wanted" ]; }
if installed; then exit 0; fi

{ command -v mvn && javac --release 25 --version; } >/dev/null 2>&1 || { echo "maven.sh: install Java 25 and Maven, which this needs for: $*" >&2; exit 1; }
plugin=org.apache.maven.plugins:maven-dependency-plugin:3.8.1
build=$folder.build
lock "$cache/clients"
if installed; then exit 0; fi
rm -rf "$build"
mkdir -p "$build"
if [ -f "$1" ]; then
  cp "$1" "$build/pom.xml"
else
  {
    echo '<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>'
    echo '<groupId>isthmus</groupId><artifactId>jars</artifactId><version>1</version><dependencies>'
    for artifact in "$@"; do
      IFS=: read -r group name version <<<"$artifact"
      echo "<dependency><groupId>$group</groupId><artifactId>$name</artifactId><version>$version</version></dependency>"
    done
    echo '</dependencies></project>'
  } > "$build/pom.xml"
fi
for pause in 3 10 0; do
  if MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC" mvn -B -q -f "$build/pom.xml" "$plugin:copy-dependencies" -DincludeScope=runtime -DoutputDirectory="$build/jars" > "$build/log" 2>&1; then
    echo "$wanted" > "$build/jars/artifacts"
    rm -rf "$folder"
    mv "$build/jars" "$folder"
    rm -rf "$build"
    exit 0
  fi
  sleep "$pause"
done
tail -20 "$build/log" >&2
echo "maven.sh: could not resolve $*" >&2
exit 1
