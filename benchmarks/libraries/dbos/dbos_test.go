package dbos

import (
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/dbos-inc/dbos-transact-golang/dbos"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

const (
	stream = "numbers"
	length = 3
)

func produce(ctx dbos.DBOSContext, count int) (int, error) {
	for n := range count {
		time.Sleep(rand.N(50 * time.Millisecond))
		if err := dbos.WriteStream(ctx, stream, n); err != nil {
			return n, err
		}
	}
	return count, nil
}

// When ReadStream reports the end of a stream, it has returned all of its values.
func TestReadersGetTheWholeStream(t *testing.T) {
	c := cluster.New(t)
	migrate := cluster.MigrateFunc(func(url string) error {
		dbos.Shutdown(launch(t, url), time.Second)
		return nil
	})
	ctx := launch(t, c.Postgres("db", migrate).URL())
	defer dbos.Shutdown(ctx, time.Minute) // longer than any stall: after a timeout, DBOS leaks its listener
	c.Disturb(cluster.Pauses, cluster.SlowLinks)
	var all sync.WaitGroup
	for range 5 {
		all.Go(func() {
			handle, err := dbos.RunWorkflow(ctx, produce, length)
			if err != nil {
				return
			}
			for range 4 {
				all.Go(func() { read(t, ctx, handle.GetWorkflowID()) })
			}
		})
	}
	all.Wait()
}

func read(t *testing.T, ctx dbos.DBOSContext, workflow string) {
	time.Sleep(rand.N(150 * time.Millisecond))
	if values, ended, err := dbos.ReadStream[int](ctx, workflow, stream); err == nil && ended && len(values) != length {
		t.Errorf("a reader has missed values of the stream: it has %v", values)
	}
}

// launch starts DBOS without its admin server and without a conductor: it connects only to the database.
func launch(t *testing.T, url string) dbos.DBOSContext {
	ctx, err := dbos.NewDBOSContext(t.Context(), dbos.Config{
		AppName: "app", ApplicationVersion: "1", DatabaseURL: url, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	dbos.RegisterWorkflow(ctx, produce)
	if err := dbos.Launch(ctx); err != nil {
		t.Fatal(err)
	}
	return ctx
}
