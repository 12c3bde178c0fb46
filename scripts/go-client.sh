#!/usr/bin/env bash
# Builds the driver for a Go client library, for the tests of clients: go-client.sh NAME
# The driver is $cache/clients/NAME/driver. The drivers have their own module, whose go.mod pins the libraries. So isthmus
# itself doesn't depend on them. The script does nothing if the driver is up to date. Downloads are tried three times.
set -euo pipefail
name=${1:?usage: go-client.sh NAME}
cd "$(dirname "$0")/.."
. scripts/cache.sh

home=$cache/clients/$name
lock "$home"
cd internal/test/e2e/clients/go
stamp="$(go version) $(cat go.mod go.sum talk/* "$name"/* | sha256sum)"
[ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

rm -f "$home/stamp"
for pause in 3 10 0; do
  downloaded=yes
  go mod download >&2 && break
  downloaded=no
  sleep "$pause"
done
[ $downloaded = yes ] || { echo "go-client.sh: could not download the modules in internal/test/e2e/clients/go/go.mod" >&2; exit 1; }
export GOGC=400 # compiles in less time, with more memory
go vet ./talk "./$name"
go build -trimpath -buildvcs=false -o "$home/driver" "./$name"
echo "$stamp" >"$home/stamp"
