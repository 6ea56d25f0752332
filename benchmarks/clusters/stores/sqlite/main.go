// Command sqlite stores records in SQLite, translated to Go, with a write-ahead log. See package records.
package main

import (
	"database/sql"

	_ "modernc.org/sqlite"

	"github.com/windtunnel/windtunnel/benchmarks/clusters/stores/records"
)

func main() { records.Main(open) }

func open(sync bool) (records.Store, error) {
	synchronous := "NORMAL"
	if sync {
		synchronous = "FULL"
	}
	db, err := sql.Open("sqlite", "file:"+records.Folder+"/db?_pragma=journal_mode(WAL)&_pragma=wal_autocheckpoint(16)"+
		"&_pragma=synchronous("+synchronous+")")
	if err != nil {
		return records.Store{}, err
	}
	_, err = db.Exec("create table if not exists records (number integer primary key, content blob)")
	return records.Store{
		Put: func(n uint64, content []byte) error {
			_, err := db.Exec("insert into records values (?, ?)", n, content)
			return err
		},
		Get: func(n uint64) (content []byte, err error) {
			err = db.QueryRow("select content from records where number = ?", n).Scan(&content)
			return content, err
		},
		Close: db.Close, Missing: sql.ErrNoRows,
	}, err
}
