#!/usr/bin/env bash
# Prometheus and promtool from Debian's package, in $cache/clients/prometheus. The package is only unpacked, because installing it would
# start a server on this machine.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/cache.sh

VERSION=2.42.0 # Debian 12 keeps this one, and changes only its own revision
lock "$cache/clients/prometheus"
cd "$cache/clients/prometheus"
[ "$(cat stamp 2>/dev/null)" != "$VERSION" ] || exit 0

# apt gets its own lists of packages here, so it needs neither root nor the lock of another apt.
rm -rf download
mkdir -p download/lists/partial download/cache
apt() { apt-get -q -o Acquire::Retries=5 -o APT::Sandbox::User="$(id -un)" -o Dir::State::Lists="$PWD/lists" -o Dir::Cache="$PWD/cache" "$@" >&2; }
for pause in 3 10 30 0; do
  (cd download && apt update && apt download "prometheus=$VERSION*") && break
  [ "$pause" != 0 ] || { echo "prometheus.sh: could not download Prometheus $VERSION; see the messages above" >&2; exit 1; }
  sleep "$pause"
done
dpkg-deb --extract download/prometheus_*.deb download/files
mv download/files/usr/bin/{prometheus,promtool} .
rm -rf download
cat >driver <<DRIVER
#!/bin/sh
[ "\$1" != version ] || { echo "prometheus $VERSION"; exit 0; }
exec "$(realpath prometheus)" "\$@"
DRIVER
chmod +x driver
echo "$VERSION" >stamp
