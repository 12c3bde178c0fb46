#!/usr/bin/env bash
# Servers that behave like Google Cloud Storage and Azure Blob Storage, for the end-to-end tests: fake-gcs-server and
# Azurite. They listen on loopback without TLS, and keep all data in memory. A second Azurite has TLS and accepts tokens of
# Entra ID, without checking who signed them.
#
#   clouds.sh install   installs both into $cache/clouds
#   clouds.sh up        starts them if they don't run, installs them if necessary, and prints the name of their settings file
#   clouds.sh env       prints the settings: eval "$(scripts/clouds.sh env)"
#   clouds.sh down      stops them
#
# Messages and settings are in ${ISTHMUS_E2E_DIR:-/tmp/isthmus-e2e}/clouds. Variables are GCS_PORT (17490), AZURE_PORT
# (17491) and AZURE_TLS_PORT (17492). Downloads are tried three times.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh

FAKE_GCS_SERVER=v1.56.1
AZURITE=3.37.0

home=$cache/clouds
dir=${ISTHMUS_E2E_DIR:-/tmp/isthmus-e2e}/clouds
gcs_port=${GCS_PORT:-17490}
azure_port=${AZURE_PORT:-17491}
azure_tls_port=${AZURE_TLS_PORT:-17492}
bucket=isthmus
account=isthmuse2e
key=$(printf isthmus-e2e-secret | base64) # of these servers only

die() { echo "clouds.sh: $*" >&2; exit 1; }

retry() { for pause in 3 10 0; do "$@" && return 0; sleep "$pause"; done; return 1; }

install() {
  local stamp
  stamp="$FAKE_GCS_SERVER $AZURITE $(node --version 2>/dev/null || true)"
  lock "$home"
  [ "$(cat "$home/stamp" 2>/dev/null)" != "$stamp" ] || return 0
  command -v npm >/dev/null || die "install Node.js 26, which Azurite needs"
  GOBIN=$home retry scripts/go-quick.sh install "github.com/fsouza/fake-gcs-server@$FAKE_GCS_SERVER" >&2 || die "could not install fake-gcs-server"
  retry npm install --silent --no-audit --no-fund --prefix "$home" "azurite@$AZURITE" >&2 || die "could not install azurite"
  echo "$FAKE_GCS_SERVER $AZURITE $(node --version)" > "$home/stamp"
}

# running NAME: whether the process in NAME.pid runs and was started by this script.
running() {
  local pid
  pid=$(cat "$dir/$1.pid" 2>/dev/null) || return 1
  grep -qz "^ISTHMUS_CLOUDS=$dir\$" "/proc/$pid/environ" 2>/dev/null
}

# start NAME URL COMMAND...: runs a server in the background, and waits until it answers.
start() {
  local name=$1 url=$2 end=$((SECONDS + 60))
  shift 2
  running "$name" && return
  ISTHMUS_CLOUDS=$dir setsid "$@" </dev/null >"$dir/$name.out" 2>&1 9>&- &
  echo $! >"$dir/$name.pid"
  until curl -sk -o /dev/null --max-time 2 "$url"; do
    [ $SECONDS -lt $end ] && kill -0 "$(cat "$dir/$name.pid")" 2>/dev/null || { tail -n 20 "$dir/$name.out" >&2; die "$name did not start"; }
    sleep 0.1
  done
}

# make_container URL: creates a container with a signature that openssl can compute.
make_container() {
  local now version=2021-12-02 signature
  now=$(LC_ALL=C date -u '+%a, %d %b %Y %H:%M:%S GMT')
  signature=$(printf 'PUT\n\n\n\n\n\n\n\n\n\n\n\nx-ms-date:%s\nx-ms-version:%s\n/%s/%s/%s\nrestype:container' \
    "$now" "$version" "$account" "$account" "$bucket" | openssl dgst -sha256 -mac HMAC -macopt "hexkey:$(base64 -d <<<"$key" | od -An -tx1 | tr -d ' \n')" -binary | base64)
  curl -sk -o /dev/null -w '%{http_code}' -X PUT -H "x-ms-date: $now" -H "x-ms-version: $version" -H 'Content-Length: 0' \
    -H "Authorization: SharedKey $account:$signature" "$1/$account/$bucket?restype=container"
}

make_buckets() {
  local status url
  status=$(curl -s -o /dev/null -w '%{http_code}' -H 'Content-Type: application/json' -d "{\"name\":\"$bucket\"}" "http://127.0.0.1:$gcs_port/storage/v1/b")
  [[ $status == 200 || $status == 409 ]] || die "could not create a bucket: status $status" # 409: it exists
  for url in "http://127.0.0.1:$azure_port" "https://127.0.0.1:$azure_tls_port"; do
    status=$(make_container "$url")
    [[ $status == 201 || $status == 409 ]] || die "could not create a container at $url: status $status"
  done
}

# make_certificate makes a certificate for loopback.
make_certificate() {
  [ -e "$dir/azure.crt" ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=azurite \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$dir/azure.key" -out "$dir/azure.crt" 2>/dev/null || die "could not make a certificate"
}

up() {
  local azurite=(node "$home/node_modules/.bin/azurite-blob" --silent --disableTelemetry --inMemoryPersistence --skipApiVersionCheck --blobHost 127.0.0.1)
  install
  mkdir -p "$dir"
  make_certificate
  start gcs "http://127.0.0.1:$gcs_port/" "$home/fake-gcs-server" -scheme http -host 127.0.0.1 -port "$gcs_port" -backend memory -data "$dir/none" -log-level warn
  AZURITE_ACCOUNTS=$account:$key start azure "http://127.0.0.1:$azure_port/" "${azurite[@]}" --blobPort "$azure_port"
  AZURITE_ACCOUNTS=$account:$key start azure-tls "https://127.0.0.1:$azure_tls_port/" "${azurite[@]}" --blobPort "$azure_tls_port" \
    --oauth basic --cert "$dir/azure.crt" --key "$dir/azure.key"
  make_buckets
  cat >"$dir/env" <<ENV
export ISTHMUS_E2E_GCS=http://127.0.0.1:$gcs_port
export ISTHMUS_E2E_AZURE=http://127.0.0.1:$azure_port
export ISTHMUS_E2E_AZURE_TLS=https://127.0.0.1:$azure_tls_port
export ISTHMUS_E2E_AZURE_CA=$dir/azure.crt
export ISTHMUS_E2E_CLOUD_BUCKET=$bucket
export AZURE_STORAGE_ACCOUNT=$account
export AZURE_STORAGE_KEY=$key
ENV
  echo "$dir/env"
}

down() {
  local name
  for name in gcs azure azure-tls; do
    if running "$name"; then kill "$(cat "$dir/$name.pid")" 2>/dev/null || true; fi
    rm -f "$dir/$name.pid"
  done
}

case ${1:-} in
  install) install ;;
  up) up ;;
  env) cat "$dir/env" ;;
  down) down ;;
  *) echo "usage: clouds.sh install|up|env|down" >&2; exit 2 ;;
esac
