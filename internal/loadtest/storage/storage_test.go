package storage

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/windtunnel/windtunnel/core/envtest"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"go.etcd.io/bbolt"
)

func TestAFileMeetsTheLedgerContract(t *testing.T) {
	folder, last := filepath.Join(t.TempDir(), "new", "folder"), (*File)(nil)
	t.Cleanup(func() { require.NoError(t, last.Close()) })
	require.NoError(t, envtest.CheckLedger(func() (ledger.Ledger, error) {
		if last != nil {
			require.NoError(t, last.Close())
		}
		var err error
		last, err = Open(folder)
		return last, err
	}))
}

func TestOnlyOneProcessCanOpenTheFile(t *testing.T) {
	folder := t.TempDir()
	f, err := Open(folder)
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	_, err = open(folder, time.Nanosecond)
	require.ErrorContains(t, err, "in use by another process")
}

func TestAFileThatIsNoLedgerIsRefused(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, FileName)
	text := make([]byte, 1<<16)
	copy(text, "name: checkout\n")
	require.NoError(t, os.WriteFile(path, text, 0o600))
	_, err := Open(folder)
	require.ErrorContains(t, err, path+" is damaged, or not a ledger")
	after, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, text, after, "the file is not touched")
}

// A gate may be killed, or find a full disk, when it is started for the first time.
func TestAnUnfinishedFileIsNotReportedAsDamaged(t *testing.T) {
	t.Run("killed before the first record", func(t *testing.T) {
		folder := t.TempDir()
		db, err := bbolt.Open(filepath.Join(folder, FileName), 0o600, nil)
		require.NoError(t, err)
		require.NoError(t, db.Close())
		require.Empty(t, keys(t, folder))
		f, err := Open(folder)
		require.NoError(t, err)
		_, err = f.Claim(t.Context())
		require.NoError(t, err)
		require.NoError(t, f.Close())
	})
	t.Run("full disk", func(t *testing.T) {
		need.Linux(t)
		folder := t.TempDir()
		path := filepath.Join(folder, FileName)
		require.NoError(t, os.Symlink("/dev/full", path))
		_, err := Open(folder)
		require.ErrorIs(t, err, syscall.ENOSPC)
		require.NoFileExists(t, path, "the next start creates it")
	})
	t.Run("the error names a truncated file", func(t *testing.T) {
		folder := filled(t)
		path := filepath.Join(folder, FileName)
		require.NoError(t, os.Truncate(path, 4096))
		_, err := Open(folder)
		require.ErrorContains(t, err, path+" is damaged, or not a ledger")
		require.FileExists(t, path)
	})
}

// filled returns the folder of a ledger with 1,000 records, most of them deleted.
func filled(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	f, err := Open(folder)
	require.NoError(t, err)
	token, err := f.Claim(t.Context())
	require.NoError(t, err)
	var written, deleted []ledger.Change
	for n := range 1000 {
		key := fmt.Sprintf("%03d", n)
		written = append(written, ledger.Change{Key: key, Value: make([]byte, 1000)})
		if n > 0 {
			deleted = append(deleted, ledger.Change{Key: key, Delete: true})
		}
	}
	require.NoError(t, f.Commit(t.Context(), token, written))
	require.NoError(t, f.Commit(t.Context(), token, deleted))
	require.NoError(t, f.Close())
	return folder
}

// keys returns the keys of a ledger whose gate is stopped.
func keys(t *testing.T, folder string) (found []string) {
	t.Helper()
	f, err := OpenStopped(folder)
	require.NoError(t, err)
	require.NoError(t, f.Verify())
	require.NoError(t, f.Read(t.Context(), func(key string, _ []byte) error {
		found = append(found, key)
		return nil
	}))
	require.NoError(t, f.Close())
	return found
}

func TestCompactKeepsTheRecordsAndFreesTheRest(t *testing.T) {
	folder := filled(t)
	path := filepath.Join(folder, FileName)
	before, err := os.Stat(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path+temporarySuffix, []byte("of a run that was killed"), 0o600))
	require.NoError(t, os.WriteFile(path+".new", []byte("of the user"), 0o600))
	require.NoError(t, Compact(folder))
	require.FileExists(t, path+".new")
	after, err := os.Stat(path)
	require.NoError(t, err)
	require.Less(t, after.Size(), before.Size()/5)
	require.Equal(t, []string{"000"}, keys(t, folder))
	require.NoFileExists(t, path+temporarySuffix)
	f, err := Open(folder)
	require.NoError(t, err)
	token, err := f.Claim(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 2, token, "an old owner stays fenced")
	require.NoError(t, f.Close())
}

func TestABackupIsAValidLedgerAndOverwritesNoFile(t *testing.T) {
	folder, other := filled(t), t.TempDir()
	f, err := OpenStopped(folder)
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	copied := filepath.Join(other, FileName)
	require.NoError(t, f.Backup(copied))
	require.Equal(t, []string{"000"}, keys(t, other))
	require.ErrorContains(t, f.Backup(copied), "exists: name a new file")
	info, err := os.Stat(copied)
	require.NoError(t, err)
	if runtime.GOOS != "windows" { // Windows has no permission bits.
		require.Equal(t, os.FileMode(0o600), info.Mode().Perm())
	}
}

// Damage must be reported: a memory-mapped file whose end is missing would otherwise end the process.
func TestADamagedFileIsReportedAndKept(t *testing.T) {
	t.Run("its end is missing", func(t *testing.T) {
		folder := filled(t)
		path := filepath.Join(folder, FileName)
		require.NoError(t, os.Truncate(path, 5*4096))
		for _, open := range []func(string) (*File, error){Open, OpenStopped} {
			_, err := open(folder)
			require.ErrorContains(t, err, "is damaged: it has 20480 bytes, and had")
		}
		require.ErrorContains(t, Compact(folder), "is damaged")
	})
	t.Run("pages are overwritten", func(t *testing.T) {
		folder := filled(t)
		path := filepath.Join(folder, FileName)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		copy(text[2*4096:], bytes.Repeat([]byte{0xee}, len(text)-2*4096))
		require.NoError(t, os.WriteFile(path, text, 0o600))
		if f, err := OpenStopped(folder); err == nil {
			err = f.Verify()
			require.ErrorContains(t, err, "is damaged")
			require.NoError(t, f.Close())
		} else {
			require.ErrorContains(t, err, "ledger")
		}
	})
}
