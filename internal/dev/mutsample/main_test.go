package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestEachMutantGetsItsOutcome(t *testing.T) {
	need.Long(t)
	need.Program(t, "sh")
	var out strings.Builder
	// size is the number of mutants to sample.
	o := options{
		root: "testdata/toy", mutated: []string{"./bank"}, alsoTested: []string{"./audit"}, size: 100, parallel: 1,
	}
	require.NoError(t, run(t.Context(), o, &out))
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	require.Len(t, lines, 9)
	assert.Equal(t, "7 of 7 mutants, seed 0", lines[0])
	assert.Equal(t, "survived  bank/bank.go:9: drop a.Withdrawals++", lines[1])
	assert.Contains(t, lines[2], "caught    bank/bank.go:10: negate amount > a.Balance", "both packages catch it")
	assert.Equal(t, []string{
		"caught    bank/bank.go:11: drop a.Refused++  (by audit.TestRefusalsAreCounted)",
		"caught    bank/bank.go:12: drop return  (by bank.TestWithdraw)",
		"caught    bank/bank.go:14: drop a.Balance -= amount  (by bank.TestWithdraw)",
		"caught    bank/bank.go:19: drop a = &Account{}  (by a crash or a hang in bank)",
		"unreached bank/bank.go:24: drop a.Balance = 0",
		"5 caught, 1 survived, 1 unreached",
	}, lines[3:])
}

// Tests that fail without a mutant would seem to catch every mutant.
func TestTestsThatFailWithoutAMutantAreRefused(t *testing.T) {
	need.Long(t)
	need.Program(t, "sh")
	root := t.TempDir()
	require.NoError(t, os.CopyFS(root, os.DirFS("testdata/toy")))
	broken := "package bank\n\nimport \"testing\"\n\nfunc TestBroken(t *testing.T) { t.Fail() }\n"
	require.NoError(t, os.WriteFile(filepath.Join(root, "bank", "broken_test.go"), []byte(broken), 0o600))
	err := run(t.Context(), options{root: root, mutated: []string{"./bank"}, size: 1, parallel: 1}, &strings.Builder{})
	require.ErrorIs(t, err, errFailsUnmutated)
	assert.ErrorContains(t, err, "TestBroken")
}

func TestAnEndlessLoopIsEnded(t *testing.T) {
	need.Unix(t)
	need.Long(t)
	need.Program(t, "sh")
	s := suite{binary: "sh"}
	result, err := s.run(t.Context(), time.Second, activeVariable+"=0", "-c", "while :; do :; done")
	require.NoError(t, err)
	assert.True(t, result.failed)
}

func TestOnlyTestsThatReachAMutantRunAndTheCheapestFirst(t *testing.T) {
	// Each test has a name, its CPU time, and the indexes of the mutants that it reaches.
	slow := &suite{tests: []test{{"Long", 9 * time.Second, []int{1}}, {"Short", 20 * time.Millisecond, []int{1, 2}}}}
	fast := &suite{tests: []test{{"A", time.Millisecond, []int{1}}, {"B", 1, nil}, {"C", time.Millisecond, []int{1}}}}
	suites := []*suite{slow, fast}
	assert.Equal(t, []batch{
		{fast, []string{"A", "C"}, 2 * time.Millisecond},
		{slow, []string{"Short"}, 20 * time.Millisecond},
		{slow, []string{"Long"}, 9 * time.Second},
	}, plan(suites, 1))
	assert.Empty(t, plan(suites, 3))
}
