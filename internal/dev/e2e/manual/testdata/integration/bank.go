// Package bank has integration tests as they are written without windtunnel: they expect servers on localhost.
package bank

import "database/sql"

// Deposit adds 10 to an account. Unless it locks the row, it may lose a concurrent deposit.
func Deposit(db *sql.DB, name string, lock bool) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	query := "SELECT balance FROM accounts WHERE name = $1"
	if lock {
		query += " FOR UPDATE"
	}
	var balance int
	if err := tx.QueryRow(query, name).Scan(&balance); err != nil {
		return err
	}
	if _, err := tx.Exec("UPDATE accounts SET balance = $1 WHERE name = $2", balance+10, name); err != nil {
		return err
	}
	return tx.Commit()
}
