package storage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/ledger"
)

func TestSizeFollowsTheFileAsItGrows(t *testing.T) {
	folder := t.TempDir()
	f, err := Open(folder)
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	token, err := f.Claim(t.Context())
	require.NoError(t, err)
	const large = 256 << 10
	require.NoError(t, f.Commit(t.Context(), token, []ledger.Change{{Key: "k", Value: make([]byte, large)}}))
	info, err := os.Stat(filepath.Join(folder, FileName))
	require.NoError(t, err)
	size, err := f.Size()
	require.NoError(t, err)
	require.Equal(t, info.Size(), size)
	require.Greater(t, size, int64(large))
}
