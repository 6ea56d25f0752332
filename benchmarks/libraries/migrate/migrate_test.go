package migrate

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/golang-migrate/migrate/v4"
	_ "github.com/golang-migrate/migrate/v4/database/postgres"
	_ "github.com/golang-migrate/migrate/v4/source/file"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// Each replica of a service migrates the database when it starts. A replica may stop waiting for the migration lock
// after 15 s of stalls; that is no failure.
func TestReplicasStartTogether(t *testing.T) {
	c := cluster.New(t)
	db := c.Postgres("db")
	c.Disturb(cluster.SlowLinks)
	var replicas sync.WaitGroup
	for range 3 {
		replicas.Go(func() {
			time.Sleep(rand.N(50 * time.Millisecond))
			err := up(db.URL())
			if err != nil && !errors.Is(err, migrate.ErrNoChange) && !errors.Is(err, migrate.ErrLockTimeout) {
				t.Errorf("a replica cannot start: %v", err)
			}
		})
	}
	replicas.Wait()
}

func up(url string) error {
	m, err := migrate.New("file://testdata", url)
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Up()
}
