# Together the steps take longer than the six hours that a job may run, so each gets its own job.
name: Nightly
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          steps=$(scripts/steps.sh list nightly | jq -Rnc '[inputs]')
          echo "steps=$steps" >>"$GITHUB_OUTPUT"
  step:
    name: ${{ matrix.step }}
    needs: list
    strategy:
      fail-fast: false
      max-parallel: 8 # leaves runners for pull requests
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: golang:1.27-bookworm
      options: --privileged --init # the tests create namespaces, and wait for killed processes to vanish
      volumes:
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # the tests build released commits
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make nightly STEPS="$STEP" WITHIN=100m # stops before the job does, so that the log survives
        env:
          STEP: ${{ matrix.step }}
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-${{ matrix.step }}-${{ github.run_attempt }}
          path: .cache/nightly/
          include-hidden-files: true
          retention-days: 14
