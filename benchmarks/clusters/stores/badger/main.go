// Command badger stores records in Badger, an LSM tree that writes through memory mappings. See package records.
package main

import (
	"github.com/dgraph-io/badger/v4"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	db, err := badger.Open(badger.DefaultOptions(records.Folder).WithSyncWrites(sync).WithLoggingLevel(badger.ERROR).
		WithMemTableSize(records.Segment).WithValueThreshold(4 << 10).WithValueLogFileSize(1 << 20).
		WithBlockCacheSize(1 << 20))
	return records.Store{
		Put: func(n uint64, content []byte) error {
			return db.Update(func(tx *badger.Txn) error { return tx.Set(records.Key(n), content) })
		},
		Get: func(n uint64) (content []byte, err error) {
			err = db.View(func(tx *badger.Txn) error {
				item, err := tx.Get(records.Key(n))
				if err == nil {
					content, err = item.ValueCopy([]byte{})
				}
				return err
			})
			return content, err
		},
		Close: db.Close, Missing: badger.ErrKeyNotFound,
	}, err
}
