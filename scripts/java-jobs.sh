#!/usr/bin/env bash
# Installs a Java program for the end-to-end tests: java-jobs.sh NAME [JAVA-OPTION...]
# It downloads the jars in internal/test/e2e/clients/NAME/pom.xml and compiles the classes next to it, if there are any. The result
# is $cache/clients/NAME/driver, which runs a class with these options of the virtual machine:
#   driver version | driver CLASS ARG...
# It does nothing if the installed driver has the same sources.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh

name=${1:?usage: java-jobs.sh NAME [JAVA-OPTION...]}
shift
source=internal/test/e2e/clients/$name
home=$cache/clients/$name
lock "$home"
scripts/maven.sh "$home/jars" "$source/pom.xml"
stamp=$(cat "$source"/* scripts/java-jobs.sh - <<<"$*" | sha256sum)
[ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

rm -rf "$home/classes"
shopt -s nullglob
jobs=("$source"/*.java)
# -XDignore.symbol.file gives access to process signals, which are not in a public package.
[ ${#jobs[@]} -eq 0 ] || javac -nowarn -XDignore.symbol.file -d "$home/classes" -cp "$home/jars/*" "${jobs[@]}"
version=$(sed -n 's|^  <version>\(.*\)</version>$|\1|p' "$source/pom.xml")
cat > "$home/driver" <<D
#!/bin/sh
[ "\$1" != version ] || { echo "$name $version"; exit 0; }
exec java -XX:+UseSerialGC $* -cp "$home/classes:$home/jars/*" "\$@"
D
chmod +x "$home/driver"
echo "$stamp" > "$home/stamp"
