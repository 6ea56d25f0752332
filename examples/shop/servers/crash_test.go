package servers

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// Each server is killed at least once. The replies have random values, times and process IDs, so that runs of one seed
// would differ if any of these did.
func TestAcknowledgedWritesSurviveCrashes(t *testing.T) {
	c, ctx := cluster.New(t), t.Context()
	db := c.Postgres("db", cluster.SQL(`CREATE TABLE t (
		name text, id uuid DEFAULT gen_random_uuid(), at timestamptz DEFAULT now(), pid int DEFAULT pg_backend_pid())`))
	server := c.Redis("cache", "--appendonly", "yes", "--appendfsync", "always")
	cache := redis.NewClient(&redis.Options{Addr: server.Address()})
	defer cache.Close()
	var rows, members []string
	for round := range 2 {
		c.Disturb(cluster.Crashes, cluster.Cuts) // Until Calm, nodes may crash and connections may break.
		conn, err := pgx.Connect(ctx, db.URL())
		for n := range 5 {
			name := fmt.Sprint(round, "-", n)
			if err == nil {
				_, err = conn.Exec(ctx, "INSERT INTO t VALUES ($1) RETURNING *", name)
			}
			if err == nil {
				rows = append(rows, name)
			}
			if cache.SAdd(ctx, "set", name).Err() == nil {
				members = append(members, name)
			}
			cache.SRandMember(ctx, "set")
		}
		if round == 0 {
			db.Kill()
			server.Kill()
		}
		c.Calm()
		if conn != nil {
			conn.Close(ctx)
		}
		time.Sleep(time.Second)
	}
	hasAll(t, slices.Concat(db.Query("SELECT * FROM t")...), rows)
	hasAll(t, cache.SMembers(ctx, "set").Val(), members)
}

func hasAll(t *testing.T, stored, acknowledged []string) {
	t.Helper()
	for _, name := range acknowledged {
		if !slices.Contains(stored, name) {
			t.Errorf("%s was acknowledged and is lost", name)
		}
	}
}
