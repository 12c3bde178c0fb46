#!/usr/bin/env bash
# Runs the tests in franz-go's own module against a broker:
#   kgo-suite.sh HOST:PORT
# By default it leaves out those for SCRAM, and one that skips itself wherever Produce 2 is advertised, as it is by Apache Kafka 4.
# The last line is 'N passed, M failed, K skipped'.
# KGO_RECORDS (50000) is the number of records that a chain of consumers passes on. KGO_TESTS is a pattern for other tests
# to run.
set -euo pipefail
broker=${1:?usage: kgo-suite.sh HOST:PORT}
version=v1.22.2
package=github.com/twmb/franz-go/pkg/kgo
root=$(cd "$(dirname "$0")/.." && pwd)
. "$root/scripts/cache.sh"
work=$cache/kgo-suite-$version
tests=(-test.skip '^(TestSCRAM|TestIssueProduceBrokerTooOldFailsRecords)')
[ -z "${KGO_TESTS:-}" ] || tests=(-test.run "$KGO_TESTS")

lock "$work"
cd "$work"
if [ ! -x kgo.test ]; then
  rm -f go.mod go.sum
  go mod init kgosuite >/dev/null 2>&1
  printf '//go:build tools\n\npackage kgosuite\n\nimport _ "%s"\n' "$package" > tools.go
  for pause in 3 10 0; do GOFLAGS=-mod=mod go get -t "$package@$version" && break; sleep "$pause"; done
  go test -mod=mod -c -o kgo.test "$package"
fi
exec 9>&-
# Some tests read the package's source files from the working directory.
cd "$(GOFLAGS=-mod=mod go list -f '{{.Dir}}' "$package")"
log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
KGO_SEEDS=$broker KGO_TEST_RF=1 KGO_TEST_RECORDS=${KGO_RECORDS:-50000} KGO_LOG_LEVEL=none \
  "$work/kgo.test" -test.v -test.timeout 15m -test.parallel 16 "${tests[@]}" >"$log" 2>&1 || status=$?
count() { grep -cE "^ *--- $1" "$log" || true; }
passed=$(count PASS) failed=$(count FAIL) skipped=$(count SKIP)
if [ "$status" -ne 0 ] && [ "$failed" -eq 0 ]; then failed=1; fi
grep -E '^ *--- (FAIL|SKIP)|^panic:|test timed out' "$log" || true
if [ "$failed" -ne 0 ]; then grep -E '_test.go:[0-9]+:' "$log" | tail -40 || true; fi
echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" -eq 0 ]
