package searchcmd

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFlagsOfGoTestAreUnderstood(t *testing.T) {
	require.Equal(t, []string{"test", "./...", "--run", "TestX", "--tags=a", "-h", "--race"},
		GoTestFlags([]string{"test", "./...", "-run", "TestX", "-tags=a", "-h", "--race"}))
	require.Equal(t, []string{"run", "-run"}, GoTestFlags([]string{"run", "-run"}))
}
