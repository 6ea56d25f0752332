package programs

import (
	"context"
	"log"
	"net/http"
	"os"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// In transaction pooling, each transaction may run on another connection to the server. A SET stays with its
// connection, so a later statement has the schema of another tenant, or none. SET LOCAL ends with its transaction.
func TestBugSessionState(t *testing.T)   { addNotesOfTenants(t, "session") }
func TestFixedSessionState(t *testing.T) { addNotesOfTenants(t, "transaction") }

const pgbouncerConfig = `[databases]
app = host=db user=postgres

[pgbouncer]
listen_addr = 0.0.0.0
listen_port = 6432
unix_socket_dir =
auth_type = any
pool_mode = transaction
`

func addNotesOfTenants(t *testing.T, scope string) {
	cluster.SerialEquivalence(t, func(c *cluster.Cluster) *cluster.Postgres {
		db := c.Postgres("db", cluster.SQL(`CREATE SCHEMA ann CREATE TABLE notes (text text);
			CREATE SCHEMA bob CREATE TABLE notes (text text)`))
		pool := c.Add("pgbouncer")
		pool.Disk().WriteFile("pgbouncer.ini", []byte(pgbouncerConfig))
		pool.StartServer("/usr/sbin/pgbouncer", "pgbouncer.ini").WaitForPort(6432)
		c.StartFunc("app", serveTenants, scope).WaitForPort(8080)
		return db
	},
		cluster.HTTP("POST", "http://app:8080/ann", "text=diary"),
		cluster.HTTP("POST", "http://app:8080/bob", "text=payroll"))
}

// serveTenants stores each note in the schema of its tenant. Its argument is the scope of that setting.
func serveTenants() {
	http.HandleFunc("POST /{tenant}", func(w http.ResponseWriter, r *http.Request) {
		if err := addNoteOfTenant(r.Context(), r.PathValue("tenant"), r.FormValue("text")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func addNoteOfTenant(ctx context.Context, tenant, text string) error {
	conn, err := pgx.Connect(ctx, "postgres://app@pgbouncer:6432/app?sslmode=disable&default_query_exec_mode=exec")
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	add := func(set string) error {
		if _, err := conn.Exec(ctx, set+" search_path = "+pgx.Identifier{tenant}.Sanitize()); err != nil {
			return err
		}
		_, err := conn.Exec(ctx, "INSERT INTO notes VALUES ($1)", text)
		return err
	}
	if os.Args[1] == "session" {
		return add("SET")
	}
	return pgx.BeginFunc(ctx, conn, func(pgx.Tx) error { return add("SET LOCAL") })
}
