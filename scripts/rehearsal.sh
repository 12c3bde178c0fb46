#!/usr/bin/env bash
# Rehearses docs/start/two-accounts.md in a world that is derived from Terraform's state. It needs root. The logs are in .cache/rehearsal.
#   rehearsal.sh [FLAG...]    flags of the test, such as -test.run TestNewVPCs
#   rehearsal.sh -install     only installs what the test needs
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh

[ "$(id -u)" = 0 ] || { echo "rehearsal.sh: network namespaces need root: run this as root" >&2; exit 1; }
scripts/apt.sh nftables iproute2 procps curl
for client in flink python-serializers; do "scripts/clients/$client.sh"; done
scripts/tools.sh package
terraform=$(scripts/terraform.sh install)
ISTHMUS_MOTO=$(scripts/terraform.sh install-moto)
[ "${1:-}" != -install ] || exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
go build -o "$work/cloud" ./internal/test/cloud
go test -tags e2e -vet=off -c -o "$work/rehearsal" ./internal/test/rehearsal
printf 'provider_installation {\n  dev_overrides {\n    "hashicorp/aws" = "%s"\n  }\n}\n' "$terraform"/plugins/*/hashicorp/aws/*/* >"$work/terraformrc"
export ISTHMUS_MOTO ISTHMUS_BIN=${ISTHMUS_BIN:-$PWD/isthmus} ISTHMUS_CLOUD=$work/cloud ISTHMUS_TERRAFORM=$terraform/bin/terraform
export TF_CLI_CONFIG_FILE=$work/terraformrc CHECKPOINT_DISABLE=1 TMPDIR=$work GOPROXY=off PYTHONPYCACHEPREFIX=$cache/tools/pycache
unset PYTHONDONTWRITEBYTECODE # with it, every start of moto would compile moto and Python's library again

# With its own processes and mounts, the test leaves no process and no namespace behind, even if it is killed.
cd internal/test/rehearsal
../../../scripts/offline.sh unshare --pid --fork --kill-child --mount-proc \
  sh -c 'mkdir -p /run/netns && mount -t tmpfs netns /run/netns && "$@"' rehearsal.sh "$work/rehearsal" -test.v -test.timeout 3h -test.parallel 4 "$@"
