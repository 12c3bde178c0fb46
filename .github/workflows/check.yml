name: Check
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: check-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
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
      - id: setup
        uses: ./.github/actions/setup
      # GitHub shows what a pull request saves to that pull request alone, so it can't plant passes for main.
      - id: results
        uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: ${{ env.ISTHMUS_TEST_CACHE }}/results
          key: results-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: results-
      - run: make check WITHIN=210m # stops before the job does, so that the table and the logs survive
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: logs-${{ github.run_attempt }}
          path: .cache/check/
          include-hidden-files: true
          retention-days: 14
      - if: ${{ !cancelled() && steps.results.outcome == 'success' }}
        uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: ${{ env.ISTHMUS_TEST_CACHE }}/results
          key: ${{ steps.results.outputs.cache-primary-key }}
      - if: github.event_name == 'push' && steps.setup.outputs.go-cache-key
        uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: /go
          key: ${{ steps.setup.outputs.go-cache-key }}
