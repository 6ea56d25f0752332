// Command tidwallwal stores records in tidwall/wal, a write-ahead log. See package records.
package main

import (
	"github.com/tidwall/wal"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	log, err := wal.Open(records.Folder, &wal.Options{NoSync: !sync, SegmentSize: records.Segment})
	return records.Store{
		Put:   func(n uint64, content []byte) error { return log.Write(n+1, content) },
		Get:   func(n uint64) ([]byte, error) { return log.Read(n + 1) },
		Close: log.Close, Missing: wal.ErrNotFound, // Missing is the error for a record that does not exist.
	}, err
}
