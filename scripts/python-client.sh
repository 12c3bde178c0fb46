#!/usr/bin/env bash
# Installs a client library for Python and its driver, for the tests of clients:
#   python-client.sh NAME DRIVER.py LIBRARY==VERSION [DEPENDENCY==VERSION...]
# The driver is $cache/clients/NAME/driver. The script does nothing if that is up to date. Downloads are tried three times. It
# installs only binary packages. So it fails if there is none for this version of Python, and never compiles one.
# An old library names the Python that it needs, as in OLD_PYTHON=3.11. That one comes from conda-forge.
set -euo pipefail
[ $# -gt 2 ] || { echo "usage: python-client.sh NAME DRIVER.py LIBRARY==VERSION..." >&2; exit 2; }
cd "$(dirname "$0")/.."
. scripts/cache.sh
name=$1 driver=$2
shift 2
sources=internal/test/e2e/clients/python

home=$cache/clients/$name
lock "$home"
python=python3
[ -z "${OLD_PYTHON:-}" ] || python=$(scripts/conda.sh "python-$OLD_PYTHON" "python=$OLD_PYTHON" 9>&-)/bin/python3
"$python" -c 'import ensurepip, venv' 2>/dev/null || scripts/apt.sh python3 python3-venv
stamp="$* $("$python" --version) $(cat "$sources/conversation.py" "$sources/$driver" scripts/python-client.sh | sha256sum)"
[ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

rm -rf "$home/stamp" "$home/venv"
"$python" -m venv "$home/venv"
for pause in 3 10 0; do
  installed=yes
  "$home/venv/bin/pip" install --quiet --disable-pip-version-check --no-deps --only-binary :all: "$@" >&2 && break
  installed=no
  sleep "$pause"
done
[ $installed = yes ] || { echo "python-client.sh: could not install $* for $("$python" --version)" >&2; exit 1; }
cp "$sources/conversation.py" "$sources/$driver" "$home/"
cat > "$home/driver" <<D
#!/bin/sh
exec "$home/venv/bin/python" "$home/$driver" "\$@"
D
chmod +x "$home/driver"
"$home/driver" version > /dev/null
echo "$stamp" > "$home/stamp"
