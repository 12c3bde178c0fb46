#!/usr/bin/env bash
# Tests access control between two accounts: installs what it needs, and runs TestSecurity with network namespaces as VPCs and
# Ceph as S3 and STS. It prints the table of attacks, and at the end the result. It needs root for the namespaces. The table is
# in .cache/security/table, and must be equal to that in docs/evidence/attacks.md. ISTHMUS_SECURITY=write updates the page instead.
#   security.sh [FLAG...]    flags of go test
#   security.sh -install     only installs what the test needs
set -euo pipefail
cd "$(dirname "$0")/.."

[ "$(id -u)" = 0 ] || { echo "security.sh: network namespaces need root: run this as root" >&2; exit 1; }
scripts/apt.sh nftables iproute2 ceph-mon ceph-osd ceph-common radosgw openssl curl rsyslog rsyslog-kafka
for client in java flink python-serializers node-serializers; do "scripts/clients/$client.sh"; done
[ "${1:-}" != -install ] || exit 0

export ISTHMUS_BIN=${ISTHMUS_BIN:-$PWD/isthmus} ISTHMUS_SECURITY_REPORT=$PWD/.cache/security/table
NETNS_PREFIX=security-$$- TMPDIR=$(mktemp -d)
export NETNS_PREFIX TMPDIR
trap 'scripts/netns.sh down; rm -rf "$TMPDIR"' EXIT # after an interrupted run, too
mkdir -p .cache/security
rm -f .cache/security/*
status=0
go test -tags e2e -count=1 -timeout 20m -v -run '^TestSecurity$' "$@" ./internal/test/e2e >.cache/security/log 2>&1 || status=$?
if [ "$status" = 0 ]; then tail -n 1 .cache/security/log; else cat .cache/security/log; fi
[ ! -f "$ISTHMUS_SECURITY_REPORT" ] || cat "$ISTHMUS_SECURITY_REPORT"
exit "$status"
