#!/usr/bin/env bash
# Builds the OpenTelemetry collector from its own builder and the list in
# internal/test/e2e/clients/otel/build.yaml: $cache/clients/otel/driver --config FILE (driver version says which). Takes minutes the
# first time; a build of the same list is left alone.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/cache.sh

VERSION=v0.155.0
list=$PWD/internal/test/e2e/clients/otel/build.yaml
home=$cache/clients/otel
lock "$home"
stamp=$(cat "$list" scripts/clients/otel.sh | sha256sum)
[ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

retry() { for pause in 3 20 0; do "$@" && return 0; sleep "$pause"; done; return 1; }
die() { echo "otel.sh: $*" >&2; exit 1; }

echo "otel.sh: building the OpenTelemetry collector $VERSION" >&2
GOBIN=$home retry scripts/go-quick.sh install "go.opentelemetry.io/collector/cmd/builder@$VERSION" ||
  die "could not install the collector's builder $VERSION; the messages above say why"
sed "s|\${BUILD_DIR}|$home/build|" "$list" >"$home/build.yaml"
quick=$PWD/scripts/go-quick.sh
build() { GOFLAGS=-mod=mod "$home/builder" --skip-compilation --config "$home/build.yaml" && (cd "$home/build" && "$quick" build -o "$home/otelcol" .); }
retry build >"$home/build.log" 2>&1 ||
  { tail -n 30 "$home/build.log" >&2; die "could not build the collector; all of it is in $home/build.log"; }
cat >"$home/driver" <<DRIVER
#!/bin/sh
[ "\$1" != version ] || { echo "otelcol ${VERSION#v}"; exit 0; }
exec "$home/otelcol" "\$@"
DRIVER
chmod +x "$home/driver"
rm -rf "$home/build"
echo "$stamp" >"$home/stamp"
