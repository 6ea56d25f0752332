//go:build unix

package storage

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompactKeepsTheOwner(t *testing.T) {
	folder := t.TempDir()
	f, err := Open(folder)
	require.NoError(t, err)
	require.NoError(t, f.Close())
	if os.Chown(f.path, 61234, 61235) != nil {
		t.Skip("only root can give a file away")
	}
	require.NoError(t, Compact(folder))
	info, err := os.Stat(f.path)
	require.NoError(t, err)
	owner := info.Sys().(*syscall.Stat_t)
	require.Equal(t, []uint32{61234, 61235}, []uint32{owner.Uid, owner.Gid})
}
