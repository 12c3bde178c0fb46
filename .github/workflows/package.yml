# Builds the files of a release. A person downloads and publishes them.
name: Package
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # the version comes from the tags
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          go-cache: 'false' # a release contains nothing that another run has compiled
      - run: make package
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: dist
          path: dist/
          if-no-files-found: error
