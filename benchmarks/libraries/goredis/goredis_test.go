package goredis

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// A command gets its own reply, or a network error. The clients are short-lived, and have default options.
func TestRepliesBelongToTheirCommands(t *testing.T) {
	c := cluster.New(t)
	address := c.Redis("cache").Address()
	c.Disturb(cluster.Cuts, cluster.Crashes, cluster.Pauses, cluster.SlowLinks, cluster.Partitions)
	var users sync.WaitGroup
	for user := range 3 {
		users.Go(func() {
			for session := range 5 {
				echo(t, address, fmt.Sprintf("word-%d-%d", user, session))
			}
		})
	}
	users.Wait()
}

func echo(t *testing.T, address, prefix string) {
	client := redis.NewClient(&redis.Options{Addr: address})
	defer client.Close()
	for n := range 5 {
		word := fmt.Sprint(prefix, "-", n)
		reply, err := client.Echo(t.Context(), word).Result()
		if _, fromRedis := errors.AsType[redis.Error](err); fromRedis || err == nil && reply != word {
			t.Errorf("ECHO %s has the reply of another command: %q, %v", word, reply, err)
		}
	}
}
