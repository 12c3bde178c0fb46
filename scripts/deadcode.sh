#!/usr/bin/env bash
# Fails if the product has a function that no program calls, or that only tests call.
# It ignores test support.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh

unreachable=$("$cache/tools/bin/deadcode" ./...)
dead=$(awk '
  $1 ~ /^internal\/test\/|[a-z]test\// { next }
  $1 ~ /^internal\/objstore\/memstore\// { next } # the bucket of tests
  NF' <<<"$unreachable")
if [ -n "$dead" ]; then
  printf '%s\n' "$dead" 'deadcode.sh: delete these functions, or move them to a test file'
  exit 1
fi
