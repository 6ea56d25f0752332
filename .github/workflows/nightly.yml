# Every night: simulated runs for hours, in shards, with the commands of docs/simulation/fuzzing.md. The merged findings
# are kept from night to night, and each finding gets one issue.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nightly

jobs:
  shard:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: 1, shard: 1/4}
          - {name: 2, shard: 2/4}
          - {name: 3, shard: 3/4}
          - {name: 4, shard: 4/4}
          - {name: race, shard: 1/1, flags: --race} # Other flags make it a search of its own.
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - uses: actions/cache/restore@v4
        with:
          path: merged
          key: night-merged-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: night-merged-
      - run: if [ -d merged ]; then mv merged out; fi
      - run: make sim-night SIM_FLAGS="--shard $SHARD --seed $GITHUB_RUN_ID $FLAGS"
        env:
          FLAGS: ${{ matrix.flags }}
          SHARD: ${{ matrix.shard }}
        timeout-minutes: 345 # NIGHT, and time to shrink failures
        continue-on-error: true # the merge has the verdict
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: shard-${{ matrix.name }}
          path: out
          overwrite: true
          retention-days: 7

  merge:
    needs: shard
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: read
      issues: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - uses: actions/cache/restore@v4
        with:
          path: merged
          key: night-merged-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: night-merged-
      - uses: actions/download-artifact@v4
        with:
          pattern: shard-*
          path: shards
      # No other shard shows that the search with --race is missing, so its folder is named.
      - run: make sim-merge SIM_FLAGS="shards/shard-race --github --junit junit.xml --summary $GITHUB_STEP_SUMMARY"
      - run: .ci/open-issues merged
        if: failure()
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/cache/save@v4
        if: always()
        with:
          path: merged
          key: night-merged-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: merged
          path: |
            merged
            junit.xml
          overwrite: true
