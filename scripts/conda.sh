#!/usr/bin/env bash
# Installs packages of conda-forge into $cache/conda/NAME, unless they are there, and prints that folder: conda.sh NAME PACKAGE=VERSION...
set -euo pipefail
[ $# -gt 1 ] || { echo "usage: conda.sh NAME PACKAGE=VERSION..." >&2; exit 2; }
cd "$(dirname "$0")/.."
. scripts/cache.sh
dir=$cache/conda/$1
shift

installed() { [ "$(cat "$dir/packages" 2>/dev/null)" = "$*" ]; }

installed "$@" || lock "$cache/conda" # one lock for all folders, because they share micromamba's downloads
if ! installed "$@"; then
  command -v micromamba >/dev/null || { echo "conda.sh: install micromamba, which this needs for: $*" >&2; exit 1; }
  echo "conda.sh: installing $*" >&2
  for pause in 3 10 30 none; do
    rm -rf "$dir"
    micromamba create --yes --quiet --prefix "$dir" --override-channels --channel conda-forge "$@" >&2 9>&- && break
    [ "$pause" != none ] || { echo "conda.sh: could not install $*; see the messages above, or try again later" >&2; exit 1; }
    sleep "$pause"
  done
  echo "$*" >"$dir/packages"
fi
echo "$dir"
