package redsync

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/redigo"
	"github.com/gomodule/redigo/redis"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// If Extend succeeds, nobody else has taken the lock since Lock.
func TestExtendMeansStillHeld(t *testing.T) {
	c := cluster.New(t)
	address := c.Redis("cache").Address()
	c.Disturb(cluster.Cuts, cluster.Pauses, cluster.SlowLinks, cluster.Partitions)
	var newest atomic.Int64 // counts the calls of Lock that have succeeded
	var workers sync.WaitGroup
	for range 2 {
		workers.Go(func() {
			pool := &redis.Pool{MaxIdle: 2, Dial: func() (redis.Conn, error) { return redis.Dial("tcp", address) }}
			defer pool.Close()
			lock := redsync.New(redigo.NewPool(pool)).NewMutex("job", redsync.WithExpiry(2*time.Second))
			for range 3 {
				work(t, lock, &newest)
			}
		})
	}
	workers.Wait()
}

func work(t *testing.T, lock *redsync.Mutex, newest *atomic.Int64) {
	if lock.Lock() != nil {
		time.Sleep(time.Second)
		return
	}
	defer lock.Unlock()
	own := newest.Add(1)
	for range 3 {
		time.Sleep(500 * time.Millisecond)
		overtaken := newest.Load() != own
		if extended, _ := lock.Extend(); !extended {
			return
		}
		if overtaken {
			t.Error("a worker has extended a lock that another one has taken")
		}
	}
}
