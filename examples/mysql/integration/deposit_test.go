// Package integration has an ordinary test that expects a MySQL on localhost, with the schema of the bank:
//
//	windtunnel test ./integration --with mysql://teller:secret@localhost/bank \
//	    --setup 'mariadb -uteller -psecret bank < migrations/001_bank.sql'
package integration

import (
	"database/sql"
	"sync"
	"testing"

	_ "github.com/go-sql-driver/mysql"
)

func TestDeposits(t *testing.T) {
	db, err := sql.Open("mysql", "teller:secret@tcp(localhost:3306)/bank")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.Ping(); err != nil {
		t.Skip("there is no database:", err)
	}
	balance := func() (balance int) {
		if err := db.QueryRow("SELECT balance FROM accounts WHERE name = ?", "ann").Scan(&balance); err != nil {
			t.Error(err)
		}
		return balance
	}
	before := balance()
	var tellers sync.WaitGroup
	for range 2 {
		tellers.Go(func() {
			if _, err := db.Exec("UPDATE accounts SET balance = ? WHERE name = ?", balance()+10, "ann"); err != nil {
				t.Error(err)
			}
		})
	}
	tellers.Wait()
	if got := balance(); got != before+20 {
		t.Errorf("the balance is %d, want %d", got, before+20)
	}
}
