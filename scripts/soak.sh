#!/usr/bin/env bash
# Tests faults under load: starts a Ceph object store and runs internal/test/soak with it.
#   soak.sh [FLAG...]    flags of internal/test/soak/main, such as -for 2m -seed 7
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/clients/prometheus.sh
scripts/clients/confluent-kafka.sh
scripts/clients/java.sh
scripts/ceph.sh up
trap 'scripts/ceph.sh down' EXIT
eval "$(scripts/ceph.sh env)"
go run ./internal/test/soak/main "$@"
