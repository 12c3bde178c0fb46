#!/usr/bin/env bash
# Tests the Terraform modules without a registry and without an account:
#   terraform.sh install        puts terraform into .cache/tools/bin: the installed one if it is new enough. Otherwise it is
#                               built from its Go module, without the backends for remote state that are separate modules
#   terraform.sh mirror         builds the providers that have only a schema, and a configuration that uses only these
#   terraform.sh test           all checks of terraform/ and examples/
#   terraform.sh schema         reads the providers' schemas again, from the npm packages that contain them
#   terraform.sh live           plans a folder with a real account; see docs/use/terraform.md
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD

TERRAFORM=1.11.4
# Each provider, its version, and the npm package and version that have its schema.
PROVIDERS='
aws 6.25.0 @cdktf/provider-aws 21.22.1
google 6.50.0 @cdktf/provider-google 16.12.1
azurerm 4.55.0 @cdktf/provider-azurerm 14.23.1
'

bin=$root/.cache/tools/bin
work=$root/.cache/terraform
mkdir -p "$bin" "$work"
export CHECKPOINT_DISABLE=1 TF_IN_AUTOMATION=1

retry() { for pause in 2 10 0; do "$@" && return 0; sleep "$pause"; done; return 1; }
say() { echo "terraform.sh: $*" >&2; }

# The modules need terraform 1.7. Their tests need 1.11, because they use values of resources that are only planned. The pinned version is the one to build.
install() {
  local have
  if [ -x "$bin/terraform" ]; then return 0; fi
  if have=$(command -v terraform); then
    version=$(TF_CLI_CONFIG_FILE='' "$have" version | sed -n '1s/^Terraform v//p')
    if [ "$(printf '%s\n' 1.11.0 "$version" | sort -V | head -1)" = 1.11.0 ]; then
      ln -sf "$have" "$bin/terraform"
      return 0
    fi
    say "$have is terraform $version, but the tests need at least 1.11.0"
  fi
  say "building terraform $TERRAFORM"
  local dir src=$work/src
  dir=$(cd "$work" && retry env GOFLAGS=-mod=mod go mod download -json "github.com/hashicorp/terraform@v$TERRAFORM" | sed -n 's/^\t"Dir": "\(.*\)",$/\1/p')
  [ -n "$dir" ] || { say "there is no terraform on PATH, and its Go module could not be downloaded: install terraform 1.11 or later"; return 1; }
  rm -rf "$src"
  cp -r "$dir" "$src"
  chmod -R u+w "$src"
  local own='azure|consul|cos|gcs|kubernetes|oss|pg|s3'
  sed -i '/^godebug /d' "$src/go.mod"
  sed -i -E "/internal\/backend\/remote-state\/($own)/d" "$src/go.mod" "$src/internal/backend/init/init.go"
  sed -i -E '/backend(Azure|Consul|Cos|GCS|Kubernetes|OSS|Pg|S3)\.New/d' "$src/internal/backend/init/init.go"
  (cd "$src" && retry go build -mod=mod -o "$bin/terraform" .) || { say "terraform could not be built: install terraform 1.11 or later"; return 1; }
  rm -rf "$src"
}

providers() { grep . <<<"$PROVIDERS"; }

# With this configuration, terraform uses no registry and no other provider. The name of the default registry comes from terraform's own output about a
# configuration with the providers.
mirror() {
  install
  local name version address place built=$work/schema-only-provider
  (cd terraform/tests && go build -o "$built" ./provider)
  mkdir -p "$work/name"
  {
    printf 'terraform {\n  required_providers {\n'
    providers | while read -r name _; do printf '    %s = {\n      source = "hashicorp/%s"\n    }\n' "$name" "$name"; done
    printf '  }\n}\n'
  } >"$work/name/main.tf"
  TF_CLI_CONFIG_FILE='' "$bin/terraform" -chdir="$work/name" providers >"$work/name/providers"
  while read -r name version _; do
    address=$(sed -n "s/.*provider\[\([^]]*\/hashicorp\/$name\)\].*/\1/p" "$work/name/providers" | head -1)
    [ -n "$address" ] || { say "terraform does not report where hashicorp/$name comes from"; return 1; }
    place=$work/mirror/$address/$version/$(go env GOOS)_$(go env GOARCH)
    mkdir -p "$place"
    ln -sf "$built" "$place/terraform-provider-${name}_v$version"
  done < <(providers)
  printf 'provider_installation {\n  filesystem_mirror {\n    path = "%s"\n  }\n}\n' "$work/mirror" > "$work/terraformrc"
}

# schema_only makes terraform use the mirror. It starts the provider several times for each run block, and would create two certificates
# each time, although no secret passes between them. Both programs are short-lived, so they need little garbage collection.
schema_only() { export TF_CLI_CONFIG_FILE=$work/terraformrc TF_DISABLE_PLUGIN_TLS=1 GOGC=400; }

# folders lists all folders with their own configuration. These also use the modules below them.
folders() { find terraform/modules examples -name versions.tf -not -path '*/.terraform/*' -printf '%h\n' | sort; }

# check FOLDER validates and tests a folder. The tests of iam/tfpolicy read its outputs from test.json.
check() {
  local folder=$1 summary=valid
  export TF_DATA_DIR=$work/data/$folder
  local results=$TF_DATA_DIR/test.json log=$TF_DATA_DIR/log lock=$folder/.terraform.lock.hcl
  tf() { "$bin/terraform" -chdir="$folder" "$@" -no-color; }
  mkdir -p "$TF_DATA_DIR"
  rm -f "$lock" "$results"
  # shellcheck disable=SC2064 # lock is local
  trap "rm -f '$lock'" EXIT
  { tf init -input=false -backend=false && tf validate; } >"$log" 2>&1 || { cat "$log"; say "$folder is not valid"; return 1; }
  if compgen -G "$folder/tests/*.tftest.hcl" >/dev/null; then
    if ! tf test -json -verbose >"$results"; then
      grep '"type":"diagnostic"' "$results" >"$log" || true
      tf test && cat "$log" # again, to print the failure for people
      say "$folder failed"
      return 1
    fi
    summary=$(tail -1 "$results" | sed -E 's/.*"@message":"([^"]*)".*/\1/')
  fi
  echo "$folder: $summary"
}

# units checks the systemd units in examples/, with the program that was built.
units() {
  command -v systemd-analyze >/dev/null || scripts/apt.sh systemd
  local unit
  for unit in examples/systemd/*.service; do
    sed "s#^ExecStart=isthmus#ExecStart=${ISTHMUS_BIN:-$root/isthmus}#" "$unit" > "$work/$(basename "$unit")"
    systemd-analyze verify "$work/$(basename "$unit")"
  done
}

tests() {
  mirror
  schema_only
  say "the providers are not the real ones: they have only the schemas from the packages of cdktf, so they check only names, types and references"
  "$bin/terraform" fmt -check -recursive -diff terraform examples
  (cd terraform/tests && go vet ./... && go test -count=1 ./...) # the test cache ignores files outside the module
  units
  folders | xargs -P "$(nproc)" -n 1 "$0" check
  ISTHMUS_BIN=${ISTHMUS_BIN:-$root/isthmus} ISTHMUS_TERRAFORM=$bin/terraform ISTHMUS_TERRAFORM_RESULTS=$work/data \
    go test -tags e2e -count=1 -timeout 10m ./iam/tfpolicy
}

schema() {
  local dir=$work/schema name package version facts
  mkdir -p "$dir"
  while read -r name _ package version; do
    facts=terraform/tests/provider/schema-facts-$name.json
    [ "$name" != aws ] || facts=terraform/tests/provider/schema-facts.json
    (cd "$dir" && rm -f -- *.tgz && retry npm pack --silent "$package@$version" >/dev/null)
    # shellcheck disable=SC2046 # one word for each type
    (cd terraform/tests && go run ./provider/extract "$dir"/*.tgz $(grep -E "^(data\.)?${name}_" provider/types.txt) >"$dir/facts.json")
    mv "$dir/facts.json" "$facts"
  done < <(providers)
}

live() {
  install
  : "${ISTHMUS_TERRAFORM_DIR:?set it to a folder that uses the modules with your accounts, such as a copy of examples/cross-account}"
  unset TF_CLI_CONFIG_FILE
  cd "$ISTHMUS_TERRAFORM_DIR"
  "$bin/terraform" init -input=false
  "$bin/terraform" validate
  "$bin/terraform" plan -input=false
}

case ${1:?usage: terraform.sh install|mirror|test|schema|live} in
  install | mirror | schema | live) "$1" ;;
  test) tests ;;
  check) schema_only && check "$2" ;; # one folder, after mirror
  *) say "no such command: $1"; exit 2 ;;
esac
