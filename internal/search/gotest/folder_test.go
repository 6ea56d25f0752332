package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFailureFolderMustBeIgnoredByTheGoCommand(t *testing.T) {
	for _, folder := range []string{".failures", "./_failures/", "testdata/windtunnel", "a/.b"} {
		require.NoError(t, CheckFailureFolder(folder))
	}
	for _, folder := range []string{".", "failures", "./failures", "../.failures", "/tmp/.failures", "testdata/../a"} {
		require.ErrorContains(t, CheckFailureFolder(folder), "that the go command ignores", folder)
	}
}
