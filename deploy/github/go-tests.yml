# Searches the Go tests of a module for races and deadlocks: after a change those that it can affect, every night all.
# Copy this file to .github/workflows. If the search prints a line "go test -race: ... passed", which the releases after
# the one below do, it includes that command, and you can delete your job for it.
name: schedules
on:
  pull_request:
  schedule:
    - cron: "0 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  RELEASE_OF_WINDTUNNEL: cd3ad208 # read its CHANGELOG.md before you upgrade

jobs:
  search:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # --changed-since needs the commit from which the pull request started
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26" # windtunnel needs it; your go.mod may name an older one
          cache: false # the next step keeps more
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/go-build
            ~/.cache/windtunnel
            ~/go/pkg/mod
          key: schedules-${{ runner.os }}-${{ hashFiles('**/go.sum') }}-${{ github.run_id }}
          restore-keys: |
            schedules-${{ runner.os }}-${{ hashFiles('**/go.sum') }}-
            schedules-${{ runner.os }}-
      - run: go install "github.com/windtunnel/windtunnel/cmd/windtunnel@$RELEASE_OF_WINDTUNNEL"
      - name: search what the pull request changes
        if: github.event_name == 'pull_request'
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
          HEAD: ${{ github.event.pull_request.head.sha }}
        run: |
          windtunnel test ./... --for 3m --changed-since "$(git merge-base "$BASE" HEAD)" --seed-of "$HEAD" \
            --github --summary summary.md
      - name: search everything, from where the last night ended
        if: github.event_name != 'pull_request'
        run: windtunnel test ./... --for 15m --github --summary summary.md
      - name: show the result
        if: always() && hashFiles('summary.md') != ''
        run: cat summary.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v4 # to replay a failure, or to accept it: download it to its package
        if: always()
        with:
          name: failures
          path: "**/testdata/failures/*"
          if-no-files-found: ignore
