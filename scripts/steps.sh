#!/usr/bin/env bash
# Runs the steps of scripts/steps.txt, continues after a failure, and ends with a table of results. It keeps each result, under a hash of
# the step's command, Go's version and the files that the step depends on.
#   steps.sh check [STEP...]     what continuous integration runs, or these steps
#   steps.sh nightly [STEP...]   the nightly and conditional steps, or these. Each must have passed with all of today's code
#   steps.sh list check|nightly  prints the names of those steps
#   steps.sh tests STEP...       prints the pattern of their tests, for go test -run
# WITHIN=60m stops after that time. The exit code is 0 if all steps have passed, 1 if not, and 2 after wrong arguments.
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "$0")/.."
. scripts/cache.sh

refuse() { echo "steps.sh: $*" >&2; exit 2; }

all=() shared=
declare -A when lane command tests inputs

read_table() {
  local line first rest step=
  while IFS= read -r line || [ -n "$line" ]; do
    line=${line%$'\r'}
    read -r first rest <<<"$line"
    case $line in
      '' | '#'*) ;;
      'inputs '*) shared+=" $rest" ;;
      '  inputs '*) inputs[$step]+=" $rest" ;;
      '  tests '*) tests[$step]+=" $rest" ;;
      *)
        step=$first
        all+=("$step")
        read -r "when[$step]" "lane[$step]" "command[$step]" <<<"$rest"
        [[ $rest =~ ^(always|changed|nightly)\ +(alone|waits|beside)\ +[^\ ] ]] || refuse "can't read this line of scripts/steps.txt: $line"
        ;;
    esac
  done <scripts/steps.txt
}

# choose [STEP...]: sets steps to these steps or to all of the mode, in the table's order.
choose() {
  local step other=nightly
  [ "$mode" = check ] || other=always
  for step in "$@"; do
    [ -n "${when[$step]:-}" ] || refuse "no step $step; there are: ${all[*]}"
  done
  steps=()
  for step in "${all[@]}"; do
    if [[ " $* " == *" $step "* || ($# == 0 && ${when[$step]} != "$other") ]]; then steps+=("$step"); fi
  done
}

# hash_files INDEX: notes today's files in an index of git, also those that aren't committed.
hash_files() { git ls-files -z --cached --others --exclude-standard | GIT_INDEX_FILE=$1 git update-index --add --remove --replace --info-only -z --stdin; }

# key STEP MODE [--debug]: prints the hash under which a result is kept. With --debug, it also covers when the files were written.
key() (
  step=$1 tree=()
  read -ra listed <<<"$shared ${inputs[$step]:-}"
  [[ ${when[$step]} == changed && $2 == check ]] || tree=(. ':(exclude)**/*.md')
  [ "${when[$step]}" != always ] || tree=(.)
  export GIT_INDEX_FILE=$work/index.$BASHPID GIT_GLOB_PATHSPECS=1
  cp -p "$work/index" "$GIT_INDEX_FILE" && hash_files "$GIT_INDEX_FILE" || exit
  trap 'rm "$GIT_INDEX_FILE"' EXIT
  {
    echo "$step ${command[$step]} ${tests[$step]:-} $go_version"
    [ "${#tree[@]}" = 0 ] || git ls-files --stage "${@:3}" -- "${tree[@]}" || exit
    git ls-files --stage "${@:3}" -- "${listed[@]}"
  } | sha256sum | cut -c 1-32
)

# A file in results is named after a key, and has the last result with that key. KEY.log is the output of the last failure.
has_passed() { grep -qsx ok "$results/$1"; }

# seed KEY: prints the first of a thousand seeds that other code is unlikely to get.
seed() { echo $(((16#${1:0:6} + 1) * 1000)); }

# run STEP: runs a step unless an earlier pass counts. The file STEP.result tells report what happened.
run() {
  local step=$1 log=$logs/$1.log result=ok own kind took user system TIMEFORMAT='%0R %0U %0S'
  local -A keys written
  own=$(key "$step" "$mode")
  if [ "${when[$step]}" != always ] && has_passed "$own"; then
    touch "$results/$own"
    echo "earlier $own" >"$work/$step.result"
    return
  fi
  # A step that keeps failing must not use up the time of those that have never run.
  [[ $mode == check || $round == repeat || ! -f $results/$own ]] || return 0
  for kind in check nightly; do
    written[$kind]=$(key "$step" $kind --debug)
    keys[$kind]=$(key "$step" $kind)
  done
  own=${keys[$mode]}
  echo "=== $step: ${command[$step]} ($(date +%T))"
  { time FRESH=$(seed "$own") STEPS_RUN=$work bash -c "${command[$step]}" >"$log" 2>&1 </dev/null 8>&-; } 2>"$work/$step.time" || result=FAILED
  read -r took user system < <(tail -n 1 "$work/$step.time")
  # A result counts for both kinds of run. But if files were written meanwhile, nobody knows which version has been tested.
  for kind in check nightly; do
    [ "${written[$kind]}" = "$(key "$step" $kind --debug)" ] || continue
    echo "$result" >"$results/${keys[$kind]}"
    [ "$result" = ok ] || cp "$log" "$results/${keys[$kind]}.log"
  done
  echo "$result $own $took $((user + system))" >"$work/$step.result"
  echo "=== $step: $result after $(minutes "$took"), see $log"
}

# run_lane LANE: runs its steps one after another.
run_lane() {
  local step
  [ "$1" != beside ] || renice -n 19 "$BASHPID" >/dev/null
  for step in "${steps[@]}"; do
    kill -0 $$ # ends the lane if the script was killed
    if [[ ${lane[$step]} == "$1" && ! -f $work/$step.result ]]; then run "$step"; fi
  done
}

# ring_after TIME: sends an alarm, unless the script was killed and another process may have its id.
ring_after() {
  exec 8>&-
  timeout --foreground "$1" tail --pid=$$ -f /dev/null || kill -ALRM $$
}

# start COMMAND...: runs in the background, in a process group of its own.
start() {
  set -m
  "$@" &
  set +m
}

# stop interrupts the running steps, which then have no result. They get half a minute to stop their servers.
stop() {
  local group groups
  groups=$(jobs -pr)
  for group in $groups; do kill -- "-$group" 2>/dev/null || true; done
  for group in $groups; do
    wait "$group" 2>/dev/null || true
    for _ in $(seq 300); do kill -0 -- "-$group" 2>/dev/null || break; sleep 0.1; done
  done
  # Servers that have left the process group would keep their ports.
  grep -lsxzF "STEPS_RUN=$work" /proc/[0-9]*/environ | cut -d / -f 3 | xargs -r kill -KILL 2>/dev/null || true
}

minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

show_failure() {
  echo "=== $1 failed: ${command[$1]}"
  tail -n 100 "$logs/$1.log"
  grep -E '^ *(--- )?FAIL|^make.*\*\*\*' "$logs/$1.log" || true
  # What a failed test has said stands far above its end, before the logs of its servers.
  grep -oP '^ *--- FAIL: \K\w+' "$logs/$1.log" | sort -u | head -n 5 | while read -r name; do
    for file in $(git grep -l "^func $name(" -- '*_test.go'); do grep -A 2 -P " \Q${file##*/}\E:\d+: (?!log of )" "$logs/$1.log" | tail -n 24; done
  done || true
  grep -m 1 -A 24 'WARNING: DATA RACE' "$logs/$1.log" || true # every test that was running fails, and their logs bury the cause
}

# still_counts KEY KEY: whether a pass with the first key holds for today's. A nightly run needs its passes to be kept.
still_counts() { [ "$1" = "$2" ] && { [ "$mode" = check ] || has_passed "$2"; }; }

# report prints the summary lines of the steps that have passed, the failures and the table. It fails unless all steps have passed.
report() {
  local step result own now took processor note passed=0 failed=() waiting=0 table format='%-20s %-12s %6s %10s  %s\n'
  # shellcheck disable=SC2059 # the header and the rows share the format
  row() { printf "$format" "$@" | sed 's/ *$//'; }
  table=$(row STEP RESULT TIME PROCESSOR)
  for step in "${steps[@]}"; do
    result=waiting own='' took='' processor='' note=''
    [ ! -f "$work/$step.result" ] || read -r result own took processor <"$work/$step.result"
    now=$(key "$step" "$mode")
    if [[ $result == ok || $result == earlier ]] && ! still_counts "$own" "$now"; then
      result=waiting note='passed, but files have changed. '
    fi
    case $result in
      ok) grep -E '^ok\s' "$logs/$step.log" || tail -n 1 "$logs/$step.log"; passed=$((passed + 1)) ;;
      earlier) result='ok, earlier' passed=$((passed + 1)) ;;
      FAILED) failed+=("$step") ;;
      waiting) waiting=$((waiting + 1)) own=$now ;;
    esac
    [[ ${command[$step]} != *FRESH* ]] || note+="first seed $(seed "$own"). "
    [[ $result == FAILED || ! -f $results/$own.log ]] || note+="FAILED before with these files: $results/$own.log"
    table+=$'\n'$(row "$step" "$result" "${took:+$(minutes "$took")}" "${processor:+$(minutes "$processor")}" "$note")
  done
  for step in "${failed[@]}"; do show_failure "$step"; done
  printf '\n%s\n\nThis took %s.\n%d passed, %d failed' "$table" "$(minutes $SECONDS)" "$passed" "${#failed[@]}"
  if [ "$waiting" = 0 ]; then echo; else echo ", $waiting waiting: run this again"; fi
  [ "$passed" = "${#steps[@]}" ]
}

# prepare sets up the same environment for everybody, because a variable such as RUN or ISTHMUS_BIN would change what a pass means.
prepare() {
  [ . -ef "$(git rev-parse --show-toplevel 2>/dev/null)" ] || refuse "this needs a clone of the repository, because git lists the files"
  # shellcheck disable=SC2046 # one word for each variable
  unset $(grep -oP '\$\((or \$\()?\K[A-Z_]+' Makefile | sort -u) $(compgen -v ISTHMUS_)
  unset CHECK_WRITE KGO_TESTS KGO_RECORDS GORACE GODEBUG GOEXPERIMENT GOOS GOARCH
  export ISTHMUS_TEST_CACHE=$cache MAKEFLAGS='--keep-going --no-print-directory'
  export AWS_EC2_METADATA_DISABLED=true GCE_METADATA_HOST=127.0.0.1:1 CHECKPOINT_DISABLE=1
  # The settings of released programs, so that tests and packages share what is compiled. Only make lint runs go vet.
  export GOFLAGS='-trimpath -vet=off' CGO_ENABLED=0
  go_version=$(go version) logs=.cache/$mode results=$cache/results
  mkdir -p "$logs" "$results"
  exec 8>"$results.lock"
  flock -n 8 || refuse "another make check or make nightly is running, and their servers would need the same ports"
  find "$results" -type f -mtime +30 -delete
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  hash_files "$work/index"
}

finish() {
  trap '' INT TERM HUP QUIT ALRM PIPE
  [ $# = 0 ] || echo "=== $1: stopping the steps" >&2 || true
  stop
  if report; then exit 0; else exit 1; fi
}

# await PID: waits for a lane. It fails only if this script does, as with a full disk.
await() { wait "$1" || finish "steps.sh has failed"; }

main() {
  local within=${WITHIN:-} beside waits round
  [[ ${within,,} =~ ^([0-9]+(\.[0-9]+)?[smh])?$ ]] || refuse "WITHIN must be a time such as 45s, 60m or 2h, not $within"
  choose "$@"
  prepare
  trap 'finish interrupted' INT TERM HUP QUIT
  trap 'finish "the time is up"' ALRM
  [ -z "$within" ] || start ring_after "${within,,}"
  for round in first repeat; do
    start run_lane alone
    await $!
    start run_lane beside
    beside=$!
    start run_lane waits
    waits=$!
    await $waits
    await $beside
  done
  finish
}

read_table
mode=${1:-}
case $mode in
  check | nightly) main "${@:2}" ;;
  list)
    mode=${2:-}
    [[ $mode == check || $mode == nightly ]] || refuse "usage: steps.sh list check|nightly"
    choose
    printf '%s\n' "${steps[@]}"
    ;;
  tests)
    choose "${@:2}"
    names=$(for step in "${steps[@]}"; do grep -oP '(?<= )Test\S+' <<<"${tests[$step]:-}" || true; done | sort -u | paste -sd '|')
    [ -n "$names" ] || refuse "these steps name no tests: ${*:2}"
    echo "^($names)\$"
    ;;
  *) refuse "usage: steps.sh check|nightly [STEP...], steps.sh list check|nightly, or steps.sh tests STEP..." ;;
esac
