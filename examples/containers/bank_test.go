package bank

import (
	"database/sql"
	"sync"
	"testing"
	"time"

	_ "github.com/lib/pq"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/postgres"
)

func startDatabase(t *testing.T) *sql.DB {
	container, err := postgres.Run(t.Context(), "postgres:17-alpine",
		postgres.WithDatabase("bank"), postgres.WithUsername("teller"), postgres.WithPassword("secret"),
		postgres.WithInitScripts("testdata/schema.sql"), postgres.BasicWaitStrategies())
	testcontainers.CleanupContainer(t, container)
	if err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("postgres", container.MustConnectionString(t.Context(), "sslmode=disable"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	return db
}

func TestDeposit(t *testing.T)       { depositTwice(t, Deposit) }
func TestDepositLocked(t *testing.T) { depositTwice(t, DepositLocked) }

// depositTwice begins the second deposit a little later, so the first one has usually ended by then.
func depositTwice(t *testing.T, deposit func(db *sql.DB, name string, amount int) error) {
	db := startDatabase(t)
	var clients sync.WaitGroup
	for i := range 2 {
		clients.Go(func() {
			time.Sleep(time.Duration(i) * 5 * time.Millisecond)
			if err := deposit(db, "ann", 10); err != nil {
				t.Error(err)
			}
		})
	}
	clients.Wait()
	var balance int
	if err := db.QueryRow("SELECT balance FROM accounts WHERE name = 'ann'").Scan(&balance); err != nil {
		t.Fatal(err)
	}
	if balance != 120 {
		t.Errorf("the balance is %d, want 120", balance)
	}
}
