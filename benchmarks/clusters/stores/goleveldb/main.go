// Command goleveldb stores records in goleveldb, an LSM tree. See package records.
package main

import (
	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	db, err := leveldb.OpenFile(records.Folder, &opt.Options{WriteBuffer: records.Segment})
	return records.Store{
		Put: func(n uint64, content []byte) error {
			return db.Put(records.Key(n), content, &opt.WriteOptions{Sync: sync})
		},
		Get:   func(n uint64) ([]byte, error) { return db.Get(records.Key(n), nil) },
		Close: db.Close, Missing: leveldb.ErrNotFound,
	}, err
}
