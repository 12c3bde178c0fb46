#!/usr/bin/env bash
# Installs the AWS command line, which the runbooks use: $cache/clients/aws/driver. The script does nothing if that is up to date.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/cache.sh
VERSION=1.46.3
home=$cache/clients/aws
lock "$home"
stamp="$VERSION $(python3 --version)"
[ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || exit 0
python3 -c 'import ensurepip, venv' 2>/dev/null || scripts/apt.sh python3 python3-venv
rm -rf "$home/stamp" "$home/venv"
python3 -m venv "$home/venv"
for pause in 3 10 0; do
  installed=yes
  "$home/venv/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: "awscli==$VERSION" >&2 && break
  installed=no
  sleep "$pause"
done
[ $installed = yes ] || { echo "aws.sh: could not install awscli $VERSION" >&2; exit 1; }
cat >"$home/driver" <<D
#!/bin/sh
[ "\$1" != version ] || { echo "aws $VERSION"; exit 0; }
exec "$home/venv/bin/aws" "\$@"
D
chmod +x "$home/driver"
"$home/driver" --version >/dev/null
echo "$stamp" >"$home/stamp"
