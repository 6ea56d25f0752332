package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFolderHasOneServerAtATime(t *testing.T) {
	folder := t.TempDir()
	_, first, err := openFolder(folder)
	require.NoError(t, err)
	_, _, err = openFolder(folder)
	require.ErrorContains(t, err, "does another server use it?")
	require.NoError(t, first.Close())
	_, second, err := openFolder(folder)
	require.NoError(t, err)
	require.NoError(t, second.Close())
}
