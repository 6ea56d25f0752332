// Command mysql is a small bank on MySQL or MariaDB. The flag -bug reintroduces a bug, and its tests find each:
//
//	windtunnel test . --run TestBug     two failures, with the statements that cause them
//	windtunnel test . --run TestReady   two more, without any assertion
//	windtunnel test . --run TestFixed   none
package main

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/go-sql-driver/mysql"
)

type bank struct {
	db  *sql.DB
	bug string
}

// deposit adds 10 to an account, and returns the ID of the entry in its history.
func (b bank) deposit(ctx context.Context, r *http.Request) (int64, error) {
	name := r.FormValue("account")
	tx, err := b.db.BeginTx(ctx, nil)
	if err != nil {
		return 0, err
	}
	defer tx.Rollback()
	read := "SELECT balance FROM accounts WHERE name = ? FOR UPDATE"
	if b.bug == "lost-update" { // At REPEATABLE READ, two concurrent deposits both commit. PostgreSQL aborts one.
		read = "SELECT balance FROM accounts WHERE name = ?"
	}
	var balance int
	if err := tx.QueryRowContext(ctx, read, name).Scan(&balance); err != nil {
		return 0, err
	}
	if _, err := tx.ExecContext(ctx, "UPDATE accounts SET balance = ? WHERE name = ?", balance+10, name); err != nil {
		return 0, err
	}
	entry, err := tx.ExecContext(ctx, "INSERT INTO entries (account, receipt) VALUES (?, UUID())", name)
	if err != nil {
		return 0, err
	}
	if err := tx.Commit(); err != nil {
		return 0, err
	}
	return entry.LastInsertId()
}

// charge records the payment of an order. A client repeats a request that has failed.
func (b bank) charge(ctx context.Context, r *http.Request) (int64, error) {
	order := sql.NullString{String: r.FormValue("order"), Valid: b.bug != "double-charge"}
	charge, err := b.db.ExecContext(ctx, `INSERT INTO charges (order_id, amount) VALUES (?, 25)
		ON DUPLICATE KEY UPDATE id = LAST_INSERT_ID(id)`, order)
	if err != nil {
		return 0, err
	}
	return charge.LastInsertId()
}

// A handler serves a POST request, and returns the ID of what it has created.
type handler func(context.Context, *http.Request) (int64, error)

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	id, err := h(ctx, r)
	switch {
	case err == nil:
		fmt.Fprintf(w, `{"id": %d}`, id)
	case ctx.Err() != nil:
		http.Error(w, err.Error(), http.StatusGatewayTimeout)
	default:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func main() {
	bug := flag.String("bug", "", "the bug to reintroduce: lost-update or double-charge")
	dsn := flag.String("db", "root@tcp(localhost:3306)/test", "the DSN of the database")
	flag.Parse()

	_ = mysql.SetLogger(&mysql.NopLogger{}) // fails only for a nil logger
	db, err := sql.Open("mysql", *dsn)
	if err != nil {
		log.Fatal(err)
	}
	b := bank{db, *bug}
	http.Handle("POST /deposit", handler(b.deposit))
	http.Handle("POST /charge", handler(b.charge))
	log.Fatal(http.ListenAndServe(":8080", nil))
}
