package main

import (
	"context"
	"net/url"
	"time"

	"github.com/jackc/pgx/v5"
)

// charge takes the money for an order. It tries again if the database is unreachable.
func (s shop) charge(ctx context.Context, form url.Values) (_ string, err error) {
	insert := "INSERT INTO charges (order_name, idempotency_key) VALUES ($1, $1) ON CONFLICT DO NOTHING"
	if s.bug == "double-charge" {
		insert = "INSERT INTO charges (order_name) VALUES ($1)"
	}
	for range 3 {
		err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, insert, form.Get("order"))
			return err
		})
		if err == nil {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	return "", err
}

// order stores an order, and an entry in the outbox by which the warehouse hears of it.
func (s shop) order(ctx context.Context, form url.Values) (string, error) {
	name, publishes := form.Get("order"), s.bug == "no-outbox"
	err := pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		if s.bug == "async-commit" {
			if _, err := tx.Exec(ctx, "SET LOCAL synchronous_commit = off"); err != nil {
				return err
			}
		}
		_, err := tx.Exec(ctx, "INSERT INTO orders (name) VALUES ($1)", name)
		if err == nil && !publishes {
			_, err = tx.Exec(ctx, "INSERT INTO outbox (name) VALUES ($1)", name)
		}
		return err
	})
	for err == nil && publishes && s.cache.RPush(context.Background(), "warehouse", name).Err() != nil {
		time.Sleep(100 * time.Millisecond)
	}
	return "", err
}

// relay publishes each order in the outbox at least once.
func (s shop) relay() {
	for range time.Tick(500 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		_ = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error { // after an error, orders stay in the outbox
			rows, _ := tx.Query(ctx, "DELETE FROM outbox RETURNING name") // CollectRows returns its error
			names, err := pgx.CollectRows(rows, pgx.RowTo[string])
			if err != nil || len(names) == 0 {
				return err
			}
			return s.cache.RPush(ctx, "warehouse", names).Err()
		})
		cancel()
	}
}
