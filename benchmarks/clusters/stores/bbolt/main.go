// Command bbolt stores records in bbolt, a B+ tree. See package records.
package main

import (
	"bytes"

	"go.etcd.io/bbolt"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

var name = []byte("records")

func open(sync bool) (records.Store, error) {
	db, err := bbolt.Open(records.Folder+"/db", 0o600, &bbolt.Options{NoSync: !sync})
	return records.Store{
		Put: func(n uint64, content []byte) error {
			return db.Update(func(tx *bbolt.Tx) error {
				bucket, err := tx.CreateBucketIfNotExists(name)
				if err != nil {
					return err
				}
				return bucket.Put(records.Key(n), content)
			})
		},
		Get: func(n uint64) (content []byte, err error) {
			err = db.View(func(tx *bbolt.Tx) error {
				if bucket := tx.Bucket(name); bucket != nil {
					content = bytes.Clone(bucket.Get(records.Key(n)))
				}
				return nil
			})
			return content, err
		},
		Close: db.Close,
	}, err
}
