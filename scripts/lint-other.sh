#!/usr/bin/env bash
# Lints the shell scripts, the GitHub workflows, and the Python and JavaScript of examples and tests. Checks the types of the examples.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/cache.sh

linters=$(scripts/conda.sh linters actionlint=1.7.12 shellcheck=0.11.0)
git ls-files .ci/run 'scripts/*.sh' | xargs "$linters/bin/shellcheck" --external-sources --severity warning
PATH=$linters/bin:$PATH actionlint

home=$cache/tools/python
lock "$home"
python3 -c 'import ensurepip, venv' 2>/dev/null || scripts/apt.sh python3 python3-venv
command -v npx >/dev/null || { echo "lint-other.sh: install Node.js 26" >&2; exit 1; }
[ -x "$home/bin/pip" ] || python3 -m venv "$home"
"$home/bin/python" -m pip install --quiet --disable-pip-version-check --only-binary :all: ruff==0.17.8 mypy==2.5.0 confluent-kafka==2.16.1
git ls-files '*.py' | xargs "$home/bin/python" -m ruff check --no-cache --select E4,E7,E9,F
git ls-files 'examples/*.py' | xargs "$home/bin/python" -m mypy --disallow-untyped-defs --cache-dir .cache/mypy
git ls-files '*.mjs' | xargs npx --yes oxlint@1.99.0 --deny-warnings
