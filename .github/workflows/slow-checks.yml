# Every night: the steps of `.ci/run` that take too long for every change, or whose inputs differ from run to run.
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
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        step: [fuzz, cross, benchmarks, scenarios, unitmutants, releases]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          fetch-depth: 0 # step releases builds earlier commits
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: .ci/run ${{ matrix.step }}
      - uses: actions/upload-artifact@v4
        if: failure() && matrix.step == 'fuzz'
        with:
          name: failing-inputs
          path: "**/testdata/fuzz"
