#!/usr/bin/env bash
# Runs the fuzz targets of the repository:
#   fuzz.sh [TIME [PATTERN]]  each target (whose name matches) for TIME (10s). New inputs are kept in $cache/fuzz for the
#                             next run. An input that fails is written to testdata/fuzz next to its test
#   fuzz.sh list [PATTERN]    only prints these targets, as FILE:NAME
#   fuzz.sh keep              copies a few small inputs of each target from there to testdata/fuzz. Every go test runs
#                             them
# The coverage of all packages guides the search. With GUIDE=own, only that of isthmus does, so libraries aren't compiled again.
set -euo pipefail
cd "$(dirname "$0")/.."
time=${1:-10s}
pattern=${2:-.}
kept=6       # inputs for each target in testdata/fuzz
largest=400  # bytes of an input

targets() { grep -rhoHE --include='*_test.go' '^func (Fuzz[A-Za-z0-9_]+)' . | sed -E 's|^\./||; s/func //' | sort | awk -F: -v pattern="$pattern" '$2 ~ pattern'; }
if [ "$time" = list ]; then
  targets
  exit 0
fi

. scripts/cache.sh
corpus=$cache/fuzz

# keep copies small inputs of one target, evenly distributed by size.
keep() {
  local dir=$1/testdata/fuzz/$2
  [ -d "$corpus/$2" ] || return 0
  mkdir -p "$dir"
  find "$corpus/$2" -type f -size "-${largest}c" -printf '%s %p\n' | sort -n -k 1,1 -k 2 | cut -d' ' -f2 |
    awk -v most="$kept" '{ all[NR] = $0 } END { for (i = 1; i <= most && i <= NR; i++) print all[int((i - 0.5) * NR / (NR < most ? NR : most)) + 1] }' |
    xargs -r cp -t "$dir"
}
if [ "$time" = keep ]; then
  while IFS=: read -r file name; do keep "$(dirname "$file")" "$name"; done < <(targets)
  exit 0
fi

guide=-fuzz=.
[ "${GUIDE:-all}" != own ] || guide=-gcflags=$(go list -m)/...=-d=libfuzzer
programs=$(mktemp -d)
trap 'rm -rf "$programs"' EXIT

# fuzz FOLDER TARGET: the fuzzing engine sometimes reports its own time limit as a failure
# ("context deadline exceeded"). It is a real failure only if there is a failing input.
fuzz() {
  local out status=0 program=$programs/${1//\//_}.test
  [ -x "$program" ] || go test -c "$guide" -ldflags=-w -o "$program" "./$1"
  out=$(cd "$1" && "$program" -test.run '^$' -test.fuzz "^$2\$" -test.fuzztime "$time" -test.fuzzminimizetime 10x -test.fuzzcachedir "$corpus" 2>&1) || status=$?
  if [ "$status" -eq 0 ]; then
    grep '^fuzz: elapsed' <<<"$out" | tail -n 1
    return 0
  fi
  if grep -q 'context deadline exceeded' <<<"$out" && ! grep -q 'Failing input written' <<<"$out"; then
    echo "fuzz $2: stopped by its own deadline, no failing input"
    return 0
  fi
  echo "$out"
  return 1
}

passed=0 failed=()
mkdir -p "$corpus"
while IFS=: read -r file name; do
  echo "fuzz $name in $(dirname "$file") for $time"
  if fuzz "$(dirname "$file")" "$name"; then passed=$((passed + 1)); else failed+=("$name"); fi
done < <(targets)
echo "fuzz: $passed passed, ${#failed[@]} failed ${failed[*]-}"
[ "$passed" -gt 0 ] && [ ${#failed[@]} -eq 0 ]
