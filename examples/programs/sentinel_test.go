package programs

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// A primary that is cut off from its replica and the Sentinels keeps confirming writes. The failover drops them.
func TestBugSentinel(t *testing.T) { writeDuringFailover(t, addNote) }

// WAIT makes a write count only when the replica has it. That is enough for one replica and no restarts. With several
// replicas, Sentinel may promote a replica that lacks the write.
func TestFixedSentinel(t *testing.T) { writeDuringFailover(t, addReplicatedNote) }

func addNote(ctx context.Context, client *redis.Client, id int) error {
	return client.SAdd(ctx, "notes", id).Err()
}

func addReplicatedNote(ctx context.Context, client *redis.Client, id int) error {
	pipe := client.Pipeline() // WAIT is about the writes of its own connection.
	pipe.SAdd(ctx, "notes", id)
	replicas := pipe.Do(ctx, "WAIT", 1, 1500)
	if _, err := pipe.Exec(ctx); err != nil {
		return err
	}
	if replicas.Val() != int64(1) {
		return errors.New("the replica has not confirmed the write")
	}
	return nil
}

func writeDuringFailover(t *testing.T, add func(context.Context, *redis.Client, int) error) {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	primary := c.Redis("r1")
	c.RedisReplica("r2", primary)
	sentinels := c.Sentinels(primary, "s1", "s2", "s3")
	client := redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: "mymaster", SentinelAddrs: sentinels.Addresses(), MaxRetries: -1, ReadTimeout: 3 * time.Second,
	})
	defer client.Close()
	confirmed := write(t, 10, 500*time.Millisecond, func() { c.Disturb(cluster.Partitions) },
		func(id int) error { return add(t.Context(), client, id) }) // write repeats this call until it fails
	c.Calm() // ends all faults
	requireKept(t, confirmed, notesOf(t, c, sentinels.Primary()))
}

func notesOf(t *testing.T, c *cluster.Cluster, server *cluster.Redis) (ids []string) {
	client := redis.NewClient(&redis.Options{Addr: server.Address()})
	defer client.Close()
	c.Eventually("Redis responds", time.Minute, func() (err error) {
		ids, err = client.SMembers(t.Context(), "notes").Result()
		return err
	})
	return ids
}
