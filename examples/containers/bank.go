// Package bank has a lost update, and its correction. Its tests get PostgreSQL from testcontainers, and know nothing of
// windtunnel. See docs/testing/databases.md.
package bank

import "database/sql"

// Deposit adds an amount to an account. Another deposit between its two statements is lost.
func Deposit(db *sql.DB, name string, amount int) error {
	return deposit(db, "SELECT balance FROM accounts WHERE name = $1", name, amount)
}

// DepositLocked is the corrected Deposit: it locks the row that it reads.
func DepositLocked(db *sql.DB, name string, amount int) error {
	return deposit(db, "SELECT balance FROM accounts WHERE name = $1 FOR UPDATE", name, amount)
}

func deposit(db *sql.DB, query, name string, amount int) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	var balance int
	if err := tx.QueryRow(query, name).Scan(&balance); err != nil {
		return err
	}
	if _, err := tx.Exec("UPDATE accounts SET balance = $1 WHERE name = $2", balance+amount, name); err != nil {
		return err
	}
	return tx.Commit()
}
