#!/usr/bin/env bash
# Writes all files of the container image to a folder. Dockerfile and "make package" both use it.
#   image-root.sh DIR CERTIFICATES
# CERTIFICATES is a file with the authorities that the program trusts. The variables GOARCH and VERSION choose the architecture
# and the version of the program.
set -euo pipefail
umask 022
mkdir -p "$1"
root=$(cd "$1" && pwd)
mkdir -p "$root"/{usr/local/bin,var/lib/isthmus,bucket,tmp,etc/ssl/certs} # volumes take the owner of the folder that they are mounted on
chmod 1777 "$root/tmp"
cp "$2" "$root/etc/ssl/certs/ca-certificates.crt"
chmod 644 "$root/etc/ssl/certs/ca-certificates.crt"

cd "$(dirname "$0")/.."
# Static, because the image has no libraries.
CGO_ENABLED=0 GOOS=linux go build -trimpath -ldflags="-s -w${VERSION:+ -X main.version=$VERSION}" -o "$root/usr/local/bin/isthmus" ./cmd/isthmus
