# Runs named steps and prints a table of their results, for .ci/run and scripts/nightly.sh. Both source this file after they have set
#   command  an associative array with the command of each step
#   logs     a folder, in which STEP.log gets the output of a step
mkdir -p "$logs"
rm -f "$logs"/*.{log,time,result}
export AWS_EC2_METADATA_DISABLED=true GCE_METADATA_HOST=127.0.0.1:1
# The settings of released programs, so that tests and packages share what is compiled. Only make lint runs go vet.
export GOFLAGS="-trimpath -vet=off ${GOFLAGS:-}" CGO_ENABLED=0

# run STEP...: runs steps one after another, and continues after a failure. It shows their output as it comes, unless quiet is set.
run() {
  local step result TIMEFORMAT='%0R %0U %0S'
  for step in "$@"; do
    echo "=== ${command[$step]} ($(date +%T))"
    result=ok
    : >"$logs/$step.log"
    { time bash -c "${command[$step]}" >"$logs/$step.log" 2>&1 </dev/null; } 2>"$logs/$step.time" &
    [ -n "${quiet:-}" ] || tail -n +1 -s 0.2 -f --pid $! "$logs/$step.log"
    wait $! || result=FAILED
    echo "$result $(tail -n 1 "$logs/$step.time")" >"$logs/$step.result"
  done
}

# beside STEP...: runs steps in the background, with the processor time that others leave. Their results must not depend on time.
beside() { (renice -n 19 "$BASHPID" >/dev/null && quiet=yes run "$@") & }

passed() { grep -qs '^ok' "$logs/$1.result"; }

minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# report STEP...: waits for all steps. It prints their summary lines, the failures and a table, and fails if a step has failed.
report() {
  local step result took user system failed=0
  wait
  for step in "$@"; do
    if passed "$step"; then grep -E '^ok\s' "$logs/$step.log" || sed '/^make\[/d' "$logs/$step.log" | tail -n 1; fi
  done
  for step in "$@"; do
    if passed "$step"; then continue; fi
    failed=$((failed + 1))
    echo "=== ${command[$step]} failed"
    tail -n 100 "$logs/$step.log"
    grep -E '^ *(--- )?FAIL' "$logs/$step.log" || true
    grep -m 1 -A 24 'WARNING: DATA RACE' "$logs/$step.log" || true # every test that was running fails, and their logs bury the cause
  done
  printf '\n%-13s %-8s %6s %10s\n' STEP RESULT TIME PROCESSOR
  for step in "$@"; do
    read -r result took user system <"$logs/$step.result"
    printf '%-13s %-8s %6s %10s\n' "$step" "$result" "$(minutes "$took")" "$(minutes $((user + system)))"
  done
  printf '\n%d passed, %d failed in %s\n' $(($# - failed)) "$failed" "$(minutes $SECONDS)"
  [ "$failed" = 0 ]
}
