#!/usr/bin/env bash
# Installs a client library for Node.js and its driver, for the tests of clients: node-client.sh NAME
# internal/test/e2e/clients/node/NAME/package.json has the packages and their versions. The driver is
# $cache/clients/NAME/driver. The script does nothing if that is up to date. Downloads are tried three times.
set -euo pipefail
name=${1:?usage: node-client.sh NAME}
cd "$(dirname "$0")/.."
. scripts/cache.sh
sources=internal/test/e2e/clients/node

home=$cache/clients/$name
lock "$home"
command -v npm >/dev/null || { echo "node-client.sh: install Node.js 26, which $name needs" >&2; exit 1; }
stamp="$(node --version) $(cat "$sources/conversation.mjs" "$sources/$name"/* scripts/node-client.sh | sha256sum)"
[ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

rm -rf "$home/stamp" "$home/node_modules" "$home/package-lock.json"
cp "$sources/conversation.mjs" "$sources/$name"/* "$home/"
for pause in 3 10 0; do
  installed=yes
  npm install --silent --no-audit --no-fund --prefix "$home" >&2 && break
  installed=no
  sleep "$pause"
done
[ $installed = yes ] || { echo "node-client.sh: could not install the packages in $sources/$name/package.json" >&2; exit 1; }
cat > "$home/driver" <<D
#!/bin/sh
export KAFKAJS_NO_PARTITIONER_WARNING=1
exec node "$home/driver.mjs" "\$@"
D
chmod +x "$home/driver"
"$home/driver" version > /dev/null
echo "$stamp" > "$home/stamp"
