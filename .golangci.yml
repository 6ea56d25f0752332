# A small set of linters that each find mistakes. Length, names, comments, imports and determinism are held
# by internal/dev/repolint and by sim/simvet.
version: "2"

run:
  timeout: 30m
  build-tags: [long]

linters:
  default: none
  enable:
    - bodyclose        # a response that keeps its connection
    - copyloopvar      # copies that Go no longer needs
    - errcheck         # errors that nobody looks at
    - errorlint        # == and type assertions on errors that may be wrapped
    - gocritic         # slips: duplicated branches, arguments in the wrong order
    - govet
    - ineffassign
    - misspell
    - nilerr           # an error swallowed by return nil
    - nolintlint       # an exception names its linter and its reason
    - revive
    - staticcheck
    - unconvert
    - unused           # dead code
    - wastedassign

  settings:
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (*github.com/windtunnel/windtunnel/internal/simlib/db/mysql.Session).Close
        - (*os.File).Close
        - (*os.Root).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (*text/tabwriter.Writer).Flush
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - github.com/windtunnel/windtunnel/internal/base/scratch.Remove
        - os.Remove
    gocritic:
      disabled-checks:
        - captLocal
        - elseif          # an else that says something of its own may hold an if
        - ifElseChain     # a chain of different questions is no switch
        - singleCaseSwitch
    govet: # only what go vet lacks
      disable-all: true
      enable:
        - nilness
        - unusedwrite
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: atomic
        - name: blank-imports
        - name: context-keys-type
        - name: defer
          arguments: [[loop, return]]
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: time-naming
        - name: unconditional-recursion
        - name: unreachable-code
        - name: waitgroup-by-value
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1008]

  exclusions:
    generated: lax
    rules:
      - path: _test\.go
        linters: [errcheck, errorlint, bodyclose, revive, unconvert] # a test checks what its name claims
      - path: _test\.go
        text: "^(nilness|SA5000)" # tests of panics
      - path: clusterhost/.*/layout(_linux)?\.go
        linters: [unused] # the C library uses the rest

formatters:
  enable:
    - gofmt

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
