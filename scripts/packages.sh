#!/usr/bin/env bash
# Tests what "make package" builds, as users install it: the Debian and RPM packages in an empty Debian, the container image, and the
# commands in README.md and docs/operate/install.md. It needs root, for chroot and network namespaces.
# The empty Debian is kept in $cache/debian.
#   packages.sh [FLAG...]    flags of go test
#   packages.sh -install     only installs what the test needs
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh

SBOM_VALIDATOR='cyclonedx-python-lib[json-validation]==11.14.0'

[ "$(id -u)" = 0 ] || { echo "packages.sh: chroot needs root: run this as root" >&2; exit 1; }

scripts/apt.sh mmdebstrap iproute2 rpm skopeo python3 python3-venv

retry() { for pause in 3 10 0; do "$@" && return 0; sleep "$pause"; done; return 1; }

debian=$cache/debian sbom=$cache/sbom
lock "$debian"
if [ ! -f "$debian/base.tar" ]; then
  # From the first mirror that this machine uses for its own release.
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  mirror=$(apt-get indextargets --format '$(SITE) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' | awk -v r="$release" '$2 == r && $3 == "main" { print $1; exit }')
  echo "packages.sh: installing $release from $mirror" >&2
  rm -f "$debian/new.tar"
  retry mmdebstrap --quiet --variant=essential --include=systemd-standalone-sysusers "$release" "$debian/new.tar" "$mirror"
  mv "$debian/new.tar" "$debian/base.tar"
fi
if [ "$(cat "$sbom/stamp" 2>/dev/null)" != "$SBOM_VALIDATOR" ]; then
  rm -rf "$sbom"
  python3 -m venv "$sbom"
  retry "$sbom/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: "$SBOM_VALIDATOR"
  echo "$SBOM_VALIDATOR" > "$sbom/stamp"
fi
exec 9>&-
scripts/tools.sh package
[ "${1:-}" != -install ] || exit 0
(cd scripts/package && go vet . && go test -count=1 .) # the test cache ignores the scripts that it runs

export ISTHMUS_PACKAGE=$PWD/.cache/package ISTHMUS_DEBIAN=$debian/base.tar ISTHMUS_SBOM_PYTHON=$sbom/bin/python
go test -tags e2e -count=1 -timeout 15m -v -run '^(TestPackages|TestReadmeInstalls|TestACopyHasUncommittedChanges)$' "$@" ./internal/test/e2e | grep -vE '^=== '
