# shellcheck shell=bash
# Scripts source this file to find the cache that all checkouts of a user share. It has installed programs, released versions, fuzz corpora
# and the results of checks, and nothing in it may point into a checkout. internal/test/testcache names the same folder.
# The variable isn't ISTHMUS_CACHE, because that is an agent's --cache.
cache=${ISTHMUS_TEST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/isthmus-tests}
[[ $cache == /* ]] || { echo "ISTHMUS_TEST_CACHE must be an absolute path, not $cache" >&2; exit 2; }
export ISTHMUS_TEST_CACHE=$cache

# lock FOLDER: creates a folder, and waits until no other script installs there. The lock lasts until the shell ends, or takes the next one.
# macOS lacks flock, but runs none of the checks that go side by side.
lock() {
  mkdir -p "$1"
  exec 9>"$1.lock"
  if command -v flock >/dev/null; then flock 9; fi
}
