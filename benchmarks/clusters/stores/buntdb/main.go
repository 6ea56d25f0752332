// Command buntdb stores records in BuntDB, a tree in memory with a log. See package records.
package main

import (
	"github.com/tidwall/buntdb"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	db, err := buntdb.Open(records.Folder + "/db")
	if err != nil {
		return records.Store{}, err
	}
	config := buntdb.Config{SyncPolicy: buntdb.EverySecond, AutoShrinkDisabled: true}
	if sync {
		config.SyncPolicy = buntdb.Always
	}
	return records.Store{
		Put: func(n uint64, content []byte) error {
			return db.Update(func(tx *buntdb.Tx) error {
				_, _, err := tx.Set(string(records.Key(n)), string(content), nil)
				return err
			})
		},
		Get: func(n uint64) ([]byte, error) {
			var content string
			err := db.View(func(tx *buntdb.Tx) (err error) {
				content, err = tx.Get(string(records.Key(n)))
				return err
			})
			return []byte(content), err
		},
		Close: db.Close, Missing: buntdb.ErrNotFound,
	}, db.SetConfig(config)
}
