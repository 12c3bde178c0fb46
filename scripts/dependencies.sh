#!/usr/bin/env bash
# Reports known vulnerabilities in the code that the program calls, and dependencies with newer versions. It changes nothing.
# It uses Go's vulnerability database and the module proxy. So its result can change without a commit, and continuous
# integration doesn't run it.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

GOVULNCHECK=v1.11.0

status=0
echo "== vulnerabilities"
go run "golang.org/x/vuln/cmd/govulncheck@$GOVULNCHECK" ./... || status=1
for dir in . terraform/tests scripts/package; do
  echo "== newer versions of the modules in $dir/go.mod"
  (
    cd "$dir"
    mapfile -t direct < <(awk '/^require/ { in_block = 1; next } /^\)/ { in_block = 0 } in_block && !/indirect/ { print $1 }' go.mod)
    go list -u -m -f '{{if .Update}}{{.Path}} {{.Version}} -> {{.Update.Version}}{{end}}' "${direct[@]}"
  ) || status=1
done
exit $status
