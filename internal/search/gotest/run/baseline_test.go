package run

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSubtestNameWithRegexpCharactersGetsAHint(t *testing.T) {
	require.Equal(t, `it has no subtest that matches "load"`, noSubtest("load"))
	require.NotContains(t, noSubtest("^gone$"), "write", "--flaky has added these anchors")
	require.Equal(t, `it has no subtest that matches "1+1_(sum)"; if that is a name, write '1\+1_\(sum\)'`,
		noSubtest("1+1_(sum)"))
}
