package run

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNamesOfSubtestsThatAreNoPatternsAreExplained(t *testing.T) {
	require.Equal(t, `it has no subtest that matches "load"`, noSubtest("load"))
	require.Equal(t, `it has no subtest that matches "1+1_(sum)"; if that is a name, write '1\+1_\(sum\)'`,
		noSubtest("1+1_(sum)"))
}
