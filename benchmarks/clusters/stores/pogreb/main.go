// Command pogreb stores records in Pogreb, a log with a hash table. See package records.
package main

import (
	"github.com/akrylysov/pogreb"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	var options pogreb.Options
	if sync {
		options.BackgroundSyncInterval = -1 // sync after each write
	}
	db, err := pogreb.Open(records.Folder, &options)
	return records.Store{
		Put:   func(n uint64, content []byte) error { return db.Put(records.Key(n), content) },
		Get:   func(n uint64) ([]byte, error) { return db.Get(records.Key(n)) },
		Close: db.Close,
	}, err
}
