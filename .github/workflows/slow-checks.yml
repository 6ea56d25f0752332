# Every night: the steps of `.ci/run` at full effort, and fuzzing. Step programs then runs the overlay's tests with each
# supported release of Go, step mutants all mutants, and step clusters the nodes of all released versions.
# Step realtime runs a cluster between network namespaces, for which it needs user namespaces, /dev/net/tun and etcd.
# Step windows runs all tests under Wine.
# Job newest-go tries the latest toolchain, also one that is not supported yet.
# A real arm64 machine runs the tests, and replays failures from amd64.
name: slow-checks
on:
  schedule:
    - cron: "47 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    env:
      WINDTUNNEL_EFFORT: full
    strategy:
      fail-fast: false
      matrix:
        step: [build, tests, realtime, race, mutants, manual, command, clusters, programs, windows, modules, fuzz]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          fetch-depth: 0 # the tests of upgrades build the released versions from the history
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - name: install the servers that tests run
        run: |
          sudo env "PATH=$PATH" WINDTUNNEL_EFFORT=full .ci/run install
          sudo systemctl stop postgresql redis-server etcd pgbouncer nginx
      - name: install kube-apiserver
        if: matrix.step == 'command'
        run: |
          conda create -qy -p "$RUNNER_TEMP/kubernetes" --override-channels -c conda-forge kubernetes-server etcd
          echo "$RUNNER_TEMP/kubernetes/bin" >> "$GITHUB_PATH"
      - name: allow the namespaces in which tests are isolated
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ${{ matrix.step }}
      - uses: actions/upload-artifact@v4
        if: failure() && matrix.step == 'fuzz'
        with:
          name: failing-inputs
          path: "**/testdata/fuzz"

  newest-go:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - name: allow the namespaces in which tests are isolated
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: find the newest toolchain, which may be a release candidate
        run: |
          newest=$(curl -fsS 'https://go.dev/dl/?mode=json&include=all' | jq -er '.[0].version')
          echo "GOTOOLCHAIN=$newest" >> "$GITHUB_ENV"
      - run: go version
      - run: go test -race -run DataRaces ./sim ./sim/check
      # The analyzers of the vet test may not know the new release.
      - run: go test -timeout 0 -skip PassesVet ./internal/search/overlay ./internal/search/gotest/prepare ./internal/search/gotest/goflags
        env:
          WINDTUNNEL_EFFORT: system
      - run: go test -timeout 0 -run 'TestARaceInAnOrdinaryTest' ./cmd/windtunnel
        env:
          WINDTUNNEL_EFFORT: system

  record-on-amd64:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: sudo env "PATH=$PATH" .ci/run install
      - run: .ci/arm64/check record
      - uses: actions/upload-artifact@v4
        with:
          name: travel
          path: out/travel
          overwrite: true
          retention-days: 7

  arm64:
    needs: record-on-amd64
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - uses: actions/download-artifact@v4
        with:
          name: travel
          path: out/travel
      - name: install the servers that tests run
        run: |
          sudo env "PATH=$PATH" .ci/run install
          sudo systemctl stop postgresql redis-server etcd pgbouncer nginx
      - name: allow the namespaces in which tests are isolated
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/arm64/check
      - run: .ci/run tests clusters manual
        if: ${{ !cancelled() }}
