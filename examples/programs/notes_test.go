package programs

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

var notesTable = cluster.SQL("CREATE TABLE notes (id int)")

// notes is a client of one PostgreSQL server. Each of its calls times out after a second.
type notes struct{ pool *pgxpool.Pool }

func connect(t *testing.T, db *cluster.Postgres) notes {
	t.Helper()
	pool, err := pgxpool.New(t.Context(), db.URL()+"&default_query_exec_mode=exec&connect_timeout=1")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	return notes{pool}
}

func (n notes) add(id int) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := n.pool.Exec(ctx, "INSERT INTO notes VALUES ($1)", id)
	return err
}

func (n notes) has(id int) (found bool, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	err = n.pool.QueryRow(ctx, "SELECT count(*) > 0 FROM notes WHERE id = $1", id).Scan(&found)
	return found, err
}

// write calls add with the numbers from 0, with a pause between them, until a call fails. It returns the numbers that
// were confirmed. The first call must succeed: disturb starts the faults only after it.
func write(t *testing.T, count int, pause time.Duration, disturb func(), add func(id int) error) (confirmed []string) {
	t.Helper()
	if err := add(0); err != nil {
		t.Fatalf("without faults: %v", err)
	}
	confirmed = append(confirmed, "0")
	disturb()
	for id := 1; id < count; id++ {
		time.Sleep(pause)
		if add(id) != nil {
			break
		}
		confirmed = append(confirmed, strconv.Itoa(id))
	}
	return confirmed
}

func requireKept(t *testing.T, confirmed, stored []string) {
	t.Helper()
	lost := slices.DeleteFunc(slices.Clone(confirmed), func(id string) bool { return slices.Contains(stored, id) })
	if len(lost) > 0 {
		t.Fatalf("%d of %d confirmed notes are lost: %v", len(lost), len(confirmed), lost)
	}
}

func storedNotes(db *cluster.Postgres) []string {
	return slices.Concat(db.Query("SELECT id FROM notes")...)
}
