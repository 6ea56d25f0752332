package logstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/examples/logstore"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestRecordsAreThereWhenTheStoreIsOpenedAgain(t *testing.T) {
	folder := syncableFolder(t)
	want := map[uint64][]byte{}
	for range 2 {
		s, err := logstore.Open(folder, logstore.NoBug)
		require.NoError(t, err)
		records, err := s.Records()
		require.NoError(t, err)
		require.Equal(t, want, records)
		for range 20 {
			number := uint64(len(want))
			want[number] = []byte{byte(number)}
			require.NoError(t, s.Put(number, want[number]))
		}
	}
}

// Run the following tests with `windtunnel test`.

func TestPowerCuts(t *testing.T) { cluster.Store(t, "./cmd/logstore") }

func TestPowerCutsWithATornTail(t *testing.T) {
	cluster.Store(t, "./cmd/logstore", "-bug="+string(logstore.TornTail))
}

func TestPowerCutsWithARenameWithoutSync(t *testing.T) {
	cluster.Store(t, "./cmd/logstore", "-bug="+string(logstore.RenameWithoutSync))
}

// Unlike the function cluster.Store, the method Store simulates a disk that behaves like ext4 in every run.
func TestPowerCutsWithAnIgnoredSyncError(t *testing.T) {
	cluster.New(t).Store("./cmd/logstore", "-bug="+string(logstore.IgnoredSyncError))
}
