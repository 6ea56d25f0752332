// Command pebble stores records in Pebble, an LSM tree. See package records.
package main

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	// records.Segment is a size so small that each call of the program fills several memtables.
	db, err := pebble.Open(records.Folder, &pebble.Options{MemTableSize: records.Segment})
	return records.Store{
		Put: func(n uint64, content []byte) error {
			return db.Set(records.Key(n), content, &pebble.WriteOptions{Sync: sync})
		},
		Get: func(n uint64) ([]byte, error) {
			content, closer, err := db.Get(records.Key(n))
			if err != nil {
				return nil, err
			}
			content = bytes.Clone(content)
			return content, closer.Close()
		},
		Close: db.Close, Missing: pebble.ErrNotFound,
	}, err
}
