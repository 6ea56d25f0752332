package sim

import (
	"errors"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

func TestAWriteInsideAFileDoesNotMakeTheNextAppendCopyIt(t *testing.T) {
	const pages, pageSize = 500, 4096
	file, err := NewWorld(Config{}).AddNode("a", nil).Disk().Create("log")
	require.NoError(t, err)
	page := make([]byte, pageSize)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range int64(pages) {
		_, err = file.WriteAt(page, (i+1)*pageSize)
		require.NoError(t, err)
		_, err = file.WriteAt(page[:8], 0)
		require.NoError(t, err)
		require.NoError(t, file.Sync())
	}
	runtime.ReadMemStats(&after)
	require.Less(t, int(after.TotalAlloc-before.TotalAlloc), 50*pages*pageSize)
}

func TestAFileThatShrinksAndGrowsHasZeros(t *testing.T) {
	files := contentAfterCrash(t, 1, func(d core.Disk) error {
		file, err := d.Create("a")
		if err != nil {
			return err
		}
		_, err = file.WriteAt([]byte("abcd"), 0)
		return errors.Join(err, file.Truncate(1), file.Truncate(3), file.Sync(), d.Sync())
	})
	require.Equal(t, map[string]string{"a": "a\x00\x00"}, files)
}

func TestAWaitForALockFormatsNoText(t *testing.T) {
	waiter := &task{lock: &locker{owner: &task{}}}
	require.Zero(t, testing.AllocsPerRun(10, func() { _ = lockCycle(waiter) }))
}
