#!/usr/bin/env bash
# Installs the pinned tools of this repository into $cache/tools/bin:
#   tools.sh lint    golangci-lint and deadcode
#   tools.sh gen     buf and the protoc plugins
#   tools.sh buf     only buf
#   tools.sh package the modules of isthmus, and the program that writes packages. It is this checkout's code, so it goes to .cache/package
# It skips tools whose pinned version is installed already. Downloads are tried three times.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh

GOLANGCI_LINT=v2.16.0
DEADCODE=v0.54.0
BUF=1.76.0
PROTOC_GEN_GO=v1.36.12
PROTOC_GEN_GO_GRPC=v1.6.2

bin=$cache/tools/bin
mkdir -p "$bin"

retry() { for pause in 2 10 0; do "$@" && return 0; sleep "$pause"; done; return 1; }

# installed NAME VERSION: whether this script has installed that version of a tool.
installed() { [ -x "$bin/$1" ] && [ "$(cat "$bin/$1.version" 2>/dev/null)" = "$2" ]; }

from_go() { # NAME PACKAGE VERSION
  lock "$cache/tools/$1"
  installed "$1" "$3" && return 0
  echo "installing $1 $3" >&2
  GOBIN=$bin GOFLAGS=-trimpath GOGC=400 retry go install -gcflags=all=-dwarf=false -gcflags=std= -ldflags='-s -w' "$2@$3"
  echo "$3" > "$bin/$1.version"
}

buf_tool() {
  lock "$cache/tools/buf"
  installed buf "$BUF" && return 0
  if command -v npm >/dev/null; then
    echo "installing buf $BUF" >&2
    retry npm install --silent --no-audit --no-fund --prefix "$cache/tools/buf" "@bufbuild/buf@$BUF"
    ln -sf "$cache/tools/buf/node_modules/.bin/buf" "$bin/buf"
    echo "$BUF" > "$bin/buf.version"
  else
    from_go buf github.com/bufbuild/buf/cmd/buf "v$BUF" && echo "$BUF" > "$bin/buf.version"
  fi
}

case ${1:?usage: tools.sh lint|gen|buf|package} in
  lint)
    from_go golangci-lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint "$GOLANGCI_LINT"
    from_go deadcode golang.org/x/tools/cmd/deadcode "$DEADCODE"
    ;;
  gen)
    buf_tool
    from_go protoc-gen-go google.golang.org/protobuf/cmd/protoc-gen-go "$PROTOC_GEN_GO"
    from_go protoc-gen-go-grpc google.golang.org/grpc/cmd/protoc-gen-go-grpc "$PROTOC_GEN_GO_GRPC"
    ;;
  buf) buf_tool ;;
  package) # scripts/package/go.mod has the versions
    GOGC=400 retry go -C scripts/package build -o "$PWD/.cache/package" .
    retry go list -deps ./cmd/isthmus >/dev/null
    ;;
  *) echo "tools.sh: no tool set $1" >&2; exit 2 ;;
esac
