#!/usr/bin/env bash
# Hunts tests that fail only sometimes. It runs the tests of make test again and again, shuffled, in four settings: on one core and on
# two, alone and beside a load.
#   flakes.sh SECONDS [PACKAGE...]
# In each setting, a package runs once whole. Its tests that took less than a second then repeat for SECONDS, at most five times a second.
# SETTINGS='1-loaded 2-idle' chooses settings. The output of each failed run is kept below .cache/flakes, with the seed of its order.
set -euo pipefail
cd "$(dirname "$0")/.."
export seconds=${1:-} settings=${SETTINGS:-2-idle 1-idle 2-loaded 1-loaded}
export out=$PWD/.cache/flakes/${settings// /_}
refuse() { echo "flakes.sh: $1" >&2; exit 2; }
[[ $seconds =~ ^(0|[1-9][0-9]*)$ ]] || refuse "give a whole number of seconds, such as: flakes.sh 10 ./produce"
for setting in $settings; do
  [[ $setting =~ ^[12]-(idle|loaded)$ ]] || refuse "no setting $setting; there are: 1-idle 2-idle 1-loaded 2-loaded"
done
shift
rm -rf "$out"
mkdir -p "$out/programs"
load=
trap '[ -z "$load" ] || kill "$load"; rm -rf "$out/programs"' EXIT

# compile FOLDER: links the tests once, because that takes longer than most runs.
compile() { GOGC=400 go test -c -vet=off -ldflags='-s -w' -o "$out/programs/${1//\//_}" "./$1"; }

# hunt SETTING FOLDER: each run is a new process, as in make test.
hunt() {
  local name=${2//\//_} slow='' log result
  cd "$2"
  for ((run = 0; run == 0 || (SECONDS < seconds && run <= 5 * seconds); run++)); do
    log=$out/$name-$1-$run.log result=ok
    "$out/programs/$name" -test.v -test.shuffle=on -test.skip="^($slow)\$" -test.timeout=20m -test.paniconexit0 >"$log" 2>&1 </dev/null || result=FAIL
    if [ "$run" = 0 ]; then
      slow=$(sed -nE 's/^ *--- PASS: (\w+)\S* \([1-9][0-9]*\..*/\1/p' "$log" | sort -u | paste -sd'|') SECONDS=0
    fi
    [ "$result" = FAIL ] || rm "$log"
    echo "$result $1 $2" >>"$out/runs"
  done
}
export -f compile hunt

# cores N: prints N of the cores that this process may use.
cores() { for ((n = 0; n < $(getconf _NPROCESSORS_CONF); n++)); do if taskset -c "$n" true 2>/dev/null; then echo "$n"; fi; done | sed -n "1,$1p" | paste -sd,; }

folders=$(go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}' "${@:-./...}" | sed "s|^$PWD/||")
[ -n "$folders" ] || refuse "these packages have no tests: $*"
# shellcheck disable=SC2016 # the inner shell expands it
xargs -n 1 -P "$(nproc)" bash -c 'compile "$1"' - <<<"$folders"
for setting in $settings; do
  cpus=$(cores "${setting%-*}") together=1
  if [ "${setting#*-}" = loaded ]; then # the load is a busy loop, and the tests of other packages
    together=$((3 * ${setting%-*}))
    taskset -c "$cpus" bash -c 'while :; do :; done' &
    load=$!
  fi
  # shellcheck disable=SC2016
  taskset -c "$cpus" xargs -n 1 -P "$together" bash -c 'hunt "$1" "$2"' - "$setting" <<<"$folders"
  [ -z "$load" ] || kill "$load"
  load=
  echo "$setting: $(grep -c " $setting " "$out/runs") runs of $(wc -l <<<"$folders") packages"
done

grep -rE --include='*.log' '^ *--- FAIL|^panic: ' "$out" || true
grep '^FAIL' "$out/runs" | sort | uniq -c || true
echo "flakes: $(grep -c '^ok' "$out/runs") runs passed, $(grep -c '^FAIL' "$out/runs") failed"
! grep -q '^FAIL' "$out/runs"
