package main

import (
	"context"
	"errors"
	"net/url"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// deposit adds 10 to an account.
func (s shop) deposit(ctx context.Context, form url.Values) (string, error) {
	read := "SELECT balance FROM accounts WHERE name = $1 FOR UPDATE"
	if s.bug == "lost-update" {
		read = "SELECT balance FROM accounts WHERE name = $1"
	}
	return "", pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		var balance int
		if err := tx.QueryRow(ctx, read, form.Get("account")).Scan(&balance); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "UPDATE accounts SET balance = $1 WHERE name = $2", balance+10, form.Get("account"))
		return err
	})
}

// transfer moves 1 from an account to another one. It locks them in the order of their names.
func (s shop) transfer(ctx context.Context, form url.Values) (string, error) {
	type change struct {
		account string
		amount  int
	}
	first, second := change{form.Get("from"), -1}, change{form.Get("to"), 1}
	if second.account < first.account && s.bug != "deadlock" {
		first, second = second, first
	}
	return "", pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		for _, c := range []change{first, second} {
			_, err := tx.Exec(ctx, "UPDATE accounts SET balance = balance + $1 WHERE name = $2", c.amount, c.account)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// audit notes the balance of an account.
func (s shop) audit(ctx context.Context, form url.Values) (string, error) {
	return "", pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		query := tx.QueryRow
		if s.bug == "exhausted-pool" {
			query = s.db.QueryRow // the query needs a second connection while the transaction holds one
		}
		account, balance := form.Get("account"), 0
		if err := query(ctx, "SELECT balance FROM accounts WHERE name = $1 LIMIT 1", account).Scan(&balance); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "INSERT INTO audits (account, balance) VALUES ($1, $2)", account, balance)
		return err
	})
}

// leave lets a clerk go home if another one stays.
func (s shop) leave(ctx context.Context, form url.Values) (response string, err error) {
	const serializationFailure = "40001"
	options := pgx.TxOptions{IsoLevel: pgx.Serializable}
	if s.bug == "write-skew" {
		options.IsoLevel = pgx.RepeatableRead
	}
	for {
		err = pgx.BeginTxFunc(ctx, s.db, options, func(tx pgx.Tx) error {
			var present int
			response = "stay"
			err := tx.QueryRow(ctx, "SELECT count(*) FROM clerks WHERE present").Scan(&present)
			if err != nil || present < 2 {
				return err
			}
			response = "go home"
			_, err = tx.Exec(ctx, "UPDATE clerks SET present = false WHERE name = $1", form.Get("clerk"))
			return err
		})
		if refusal := new(pgconn.PgError); !errors.As(err, &refusal) || refusal.Code != serializationFailure {
			return response, err
		}
	}
}
