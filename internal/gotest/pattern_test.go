package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPatternsSelectTestsAsGoTestDoes(t *testing.T) {
	for _, c := range []struct {
		pattern, top string
		tests        map[string]string // what selects the subtests; "-": the test is not selected
	}{
		{".", ".", map[string]string{"TestA": ""}},
		{"", ".", map[string]string{"TestA": ""}},
		{"A|B", "A|B", map[string]string{"TestA": "", "TestB": "", "TestC": "-"}},
		{"A/x|B/y/z", "A|B", map[string]string{"TestA": "x", "TestB": "y/z", "TestC": "-"}},
		{"A/x|A/y", "A|A", map[string]string{"TestA": "x|y"}},
		{"A/x|A", "A|A", map[string]string{"TestA": ""}},
		{"Test(A|B)/(x|y/z)", "Test(A|B)", map[string]string{"TestA": "(x|y/z)"}},
		{`A/a[|/(]b\|c`, "A", map[string]string{"TestA": `a[|/(]b\|c`}},
		{"/x", ".", map[string]string{"TestA": "x"}},
	} {
		s := parseSelection(c.pattern)
		require.Equal(t, c.top, s.topLevel(), c.pattern)
		for test, want := range c.tests {
			below, ok := s.below(test)
			require.Equal(t, want != "-", ok, c.pattern)
			if ok {
				require.Equal(t, want, below, c.pattern)
			}
		}
	}
}

func TestWholeTestsAreSkipped(t *testing.T) {
	require.True(t, Skips("A|B/x", "TestA"))
	require.False(t, Skips("A|B/x", "TestB"), "only its subtest x is")
	require.False(t, Skips("", "TestA"))
}

func TestInvalidPatternsAreRefused(t *testing.T) {
	require.NoError(t, CheckPattern("TestA/a[/]b|TestB"))
	require.ErrorContains(t, CheckPattern("TestA/(b"), "missing closing )")
}

func TestNamesOfSubtestsThatAreNoPatternsAreExplained(t *testing.T) {
	require.Equal(t, `it has no subtest that matches "load"`, noSubtest("load"))
	require.Equal(t, `it has no subtest that matches "1+1_(sum)"; if that is a name, write '1\+1_\(sum\)'`,
		noSubtest("1+1_(sum)"))
}
