package asynq

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/hibiken/asynq"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// A task that has succeeded does not run again if its server stays up and Redis is back well within the lease. The
// library promises only at-least-once execution, but it has code that is meant to prevent this repetition.
func TestFinishedTasksDoNotRunAgain(t *testing.T) {
	c := cluster.New(t)
	cache := c.Redis("cache", "--appendonly", "yes", "--appendfsync", "always", "--hz", "1")
	options := asynq.RedisClientOpt{Addr: cache.Address()}
	client := asynq.NewClient(options)
	defer client.Close()
	for range 15 {
		if _, err := client.Enqueue(asynq.NewTask("work", nil)); err != nil {
			t.Fatal(err)
		}
	}
	server := asynq.NewServer(options, asynq.Config{
		Concurrency: 4, LogLevel: asynq.WarnLevel,
		RetryDelayFunc: func(int, error, *asynq.Task) time.Duration { return time.Second },
	})
	var finished sync.Map
	err := server.Start(asynq.HandlerFunc(func(ctx context.Context, _ *asynq.Task) error {
		time.Sleep(rand.N(time.Second))
		id, _ := asynq.GetTaskID(ctx)
		if _, again := finished.LoadOrStore(id, true); again {
			t.Errorf("task %s has succeeded twice", id)
		}
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	defer server.Shutdown()
	c.Disturb(cluster.Cuts, cluster.Crashes, cluster.Pauses, cluster.SlowLinks)
	time.Sleep(3 * time.Second)
	c.Calm()
	inspector := asynq.NewInspector(options)
	defer inspector.Close()
	c.Eventually("the queue becomes empty", 5*time.Minute, func() error {
		time.Sleep(5 * time.Second)
		queue, err := inspector.GetQueueInfo("default")
		if err == nil && queue.Size > 0 {
			return errors.New("it has tasks")
		}
		return err
	})
}
