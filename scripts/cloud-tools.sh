#!/usr/bin/env bash
# Lets the real gcloud and az parse every command that isthmus prints or runs, and those of the manual. They get no network and no account.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh
package=cmd/isthmus/internal/cloud/cloudsetup

gcloud=$(scripts/conda.sh gcloud google-cloud-sdk=588)

# All of az has more than a hundred packages. The list has those that our commands load.
az=$cache/az
lock "$az"
if ! cmp -s "$package/testdata/az.txt" "$az/installed"; then
  rm -rf "$az"
  "$gcloud/bin/python3" -m venv "$az"
  "$az/bin/pip" install --quiet --disable-pip-version-check --no-compile --no-deps --only-binary :all: --requirement "$package/testdata/az.txt"
  cp "$package/testdata/az.txt" "$az/installed"
fi

cat >"$gcloud/python-of-gcloud" <<EOF
#!/bin/sh
lib=$(dirname "$(realpath "$gcloud/bin/gcloud")")/../lib
PYTHONPATH=\$lib:\$lib/third_party exec "$gcloud/bin/python3" "\$@"
EOF
chmod +x "$gcloud/python-of-gcloud"

export ISTHMUS_PYTHON_OF_GCLOUD=$gcloud/python-of-gcloud ISTHMUS_PYTHON_OF_AZ=$az/bin/python
export CLOUDSDK_CORE_DISABLE_USAGE_REPORTING=true CLOUDSDK_COMPONENT_MANAGER_DISABLE_UPDATE_CHECK=true CLOUDSDK_CORE_CHECK_GCE_METADATA=false
export CLOUDSDK_CORE_PROJECT=acme-prod # the manual's commands rely on a default
export AZURE_CORE_COLLECT_TELEMETRY=false AZURE_CORE_CHECK_VERSION=false AZURE_CORE_SURVEY_MESSAGE=false AZURE_CORE_ERROR_RECOMMENDATION=off
export AZURE_EXTENSION_USE_DYNAMIC_INSTALL=no
go list -tags e2e -deps -test "./$package" >/dev/null # downloads the modules
scripts/offline.sh go test -tags e2e -count=1 -v -run '^TestRealPrograms$' "./$package" | grep -v '^=== '
