name: Set up
description: Adds what the scripts assume to the container golang:1.27-bookworm. They install everything else.
inputs:
  go-cache:
    description: Whether to restore what Go has downloaded and compiled on main
    default: 'true'
outputs:
  go-cache-key:
    description: The key under which to save Go's cache, or nothing if it is saved already
    value: ${{ steps.restore.outputs.cache-hit != 'true' && steps.restore.outputs.cache-primary-key || '' }}
runs:
  using: composite
  steps:
    - id: machine
      shell: bash
      run: |
        # The checks need more disk than a hosted runner has free. Their jobs mount its unused SDKs here.
        if [ -d /unused ]; then find /unused -mindepth 2 -delete; fi
        # The checkout belongs to the runner's user, and the steps run as root.
        git config --system safe.directory '*'
        scripts/apt.sh bzip2 iproute2 procps unzip xz-utils zstd
        cat >>"$GITHUB_ENV" <<EOF
        ISTHMUS_TEST_CACHE=/var/cache/isthmus-tests
        GOCACHE=/go/build
        AWS_EC2_METADATA_DISABLED=true
        CHECKPOINT_DISABLE=1
        GCE_METADATA_HOST=127.0.0.1:1
        EOF
        echo "go=$(go env GOVERSION)" >>"$GITHUB_OUTPUT"
    - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
      with:
        node-version: 26
        package-manager-cache: false
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with:
        micromamba-version: 2.9.0-0
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
        post-cleanup: none
    - shell: bash
      run: |
        tools=$(scripts/conda.sh languages "python=$(cat .python-version)" openjdk=25 maven)
        echo "$tools/bin" >>"$GITHUB_PATH"
    # GitHub keeps 10 GB, too little for the tools as well. Without restore-keys, each entry starts empty, so it can't grow.
    - id: restore
      if: inputs.go-cache == 'true'
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: /go
        key: ${{ steps.machine.outputs.go }}-${{ hashFiles('go.sum', 'scripts/tools.sh') }}
