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
  while IFS= read -r line; do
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

# key STEP MODE: prints the hash under which a result is kept. An index of its own lets git hash uncommitted files too.
key() (
  step=$1 tree=()
  read -ra listed <<<"$shared ${inputs[$step]:-}"
  [[ ${when[$step]} == changed && $2 == check ]] || tree=(. ':(exclude)**/*.md')
  [ "${when[$step]}" != always ] || tree=(.)
  index=$work/index.$BASHPID
  cp -p "$(git rev-parse --git-path index)" "$index" || exit
  export GIT_INDEX_FILE=$index GIT_GLOB_PATHSPECS=1
  git ls-files -z --cached --others --exclude-standard | git update-index --add --remove --replace --info-only -z --stdin || exit
  {
    echo "$step ${command[$step]} ${tests[$step]:-} $go_version"
    [ "${#tree[@]}" = 0 ] || git ls-files --stage -- "${tree[@]}" || exit
    git ls-files --stage -- "${listed[@]}"
  } | sha256sum | cut -c 1-32
)

# A file in results is named after a key, and has the last result with that key. KEY.log is the output of the last failure.
has_passed() { grep -qsx ok "$results/$1"; }

# seed KEY: prints the first of a thousand seeds that other code is unlikely to get.
seed() { echo $(((16#${1:0:6} + 1) * 1000)); }

# run STEP: runs a step unless an earlier pass counts. The file STEP.result tells report what happened.
run() {
  local step=$1 log=$logs/$1.log result=ok own kind took user system TIMEFORMAT='%0R %0U %0S'
  local -A keys
  for kind in check nightly; do keys[$kind]=$(key "$step" $kind); done
  own=${keys[$mode]}
  if [ "${when[$step]}" != always ] && has_passed "$own"; then
    touch "$results/$own"
    echo "earlier $own" >"$work/$step.result"
    return
  fi
  echo "=== $step: ${command[$step]} ($(date +%T))"
  { time FRESH=$(seed "$own") STEPS_RUN=$work bash -c "${command[$step]}" >"$log" 2>&1 </dev/null; } 2>"$work/$step.time" || result=FAILED
  read -r took user system < <(tail -n 1 "$work/$step.time")
  # A result counts for both kinds of run. But if files were edited meanwhile, nobody knows which version has passed.
  for kind in check nightly; do
    [[ $result == FAILED || ${keys[$kind]} == "$(key "$step" $kind)" ]] || continue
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
    if [ "${lane[$step]}" = "$1" ]; then run "$step"; fi
  done
}

ring_after() { sleep "$1" && kill -ALRM $$; }

# start COMMAND...: runs in the background, in a process group of its own. Without the lock, so that no leftover process holds it.
start() {
  set -m
  "$@" 8>&- &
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
  grep -m 1 -A 24 'WARNING: DATA RACE' "$logs/$1.log" || true # every test that was running fails, and their logs bury the cause
}

# report prints the summary lines of the steps that have passed, the failures and the table. It fails unless all steps have passed.
report() {
  local step result own took processor note passed=0 failed=() waiting=0 table format='%-20s %-12s %6s %10s  %s\n'
  # shellcheck disable=SC2059 # the header and the rows share the format
  row() { printf "$format" "$@" | sed 's/ *$//'; }
  table=$(row STEP RESULT TIME PROCESSOR)
  for step in "${steps[@]}"; do
    result=waiting own='' took='' processor='' note=''
    [ ! -f "$work/$step.result" ] || read -r result own took processor <"$work/$step.result"
    if [[ $result == ok || $result == earlier ]] && [ "$own" != "$(key "$step" "$mode")" ]; then
      note='files have changed since it began. '
      [ "$mode" = check ] || result=waiting
    fi
    case $result in
      ok) grep -E '^ok\s' "$logs/$step.log" || tail -n 1 "$logs/$step.log"; passed=$((passed + 1)) ;;
      earlier) result='ok, earlier' passed=$((passed + 1)) ;;
      FAILED) failed+=("$step") ;;
      waiting) waiting=$((waiting + 1)) own=$(key "$step" "$mode") ;;
    esac
    [[ ${command[$step]} != *FRESH* ]] || note+="seeds from $(seed "$own"). "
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
  # shellcheck disable=SC2046 # one word for each variable
  unset $(grep -oP '\$\((or \$\()?\K[A-Z_]+' Makefile | sort -u) $(compgen -v ISTHMUS_) KGO_TESTS KGO_RECORDS
  export ISTHMUS_TEST_CACHE=$cache MAKEFLAGS=--keep-going AWS_EC2_METADATA_DISABLED=true GCE_METADATA_HOST=127.0.0.1:1 CHECKPOINT_DISABLE=1
  # The settings of released programs, so that tests and packages share what is compiled. Only make lint runs go vet.
  export GOFLAGS='-trimpath -vet=off' CGO_ENABLED=0
  go_version=$(go version) logs=.cache/$mode results=$cache/results
  mkdir -p "$logs" "$results"
  exec 8>"$results.lock"
  flock -n 8 || refuse "another make check or make nightly is running, and their servers would need the same ports"
  find "$results" -type f -mtime +30 -delete
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
}

finish() {
  trap '' INT TERM HUP ALRM
  stop
  if report; then exit 0; else exit 1; fi
}

main() {
  local within=${WITHIN:-} beside
  [[ ${within,,} =~ ^([0-9]+(\.[0-9]+)?[smh])?$ ]] || refuse "WITHIN must be a time such as 45s, 60m or 2h, not $within"
  choose "$@"
  prepare
  trap finish INT TERM HUP ALRM
  [ -z "$within" ] || start ring_after "${within,,}"
  # A lane fails only if this script does. Its steps are then reported as waiting.
  start run_lane alone
  wait $! || true
  start run_lane beside
  beside=$!
  start run_lane waits
  wait $beside $! || true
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
