package servers

import (
	osexec "os/exec"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestRedisHasVirtualTimeAndKeepsWhatItSaves(t *testing.T) {
	server, ctx := cluster.New(t).Redis("cache"), t.Context()
	options, err := redis.ParseURL(server.URL())
	if err != nil {
		t.Fatal(err)
	}
	cache := redis.NewClient(options)
	defer cache.Close()
	cache.Set(ctx, "key", "value", 10*time.Second)
	time.Sleep(9 * time.Second)
	equal(t, cache.Exists(ctx, "key").Val(), 1)
	takes(t, 2*time.Second, func() { cache.BLPop(ctx, 2*time.Second, "nothing") })
	equal(t, cache.Exists(ctx, "key").Val(), 0)

	cache.SAdd(ctx, "set", "a", "b", "c", "d", "e", "f")
	cache.SMembers(ctx, "set") // their order follows from the seed
	cache.SPop(ctx, "set")
	equal(t, cache.BgSave(ctx).Err(), nil)
	time.Sleep(time.Second)
	cache.Set(ctx, "late", "value", 0)
	server.Kill()
	server.Restart()
	server.WaitForPort(6379)
	equal(t, cache.SCard(ctx, "set").Val(), 5)
	equal(t, cache.Exists(ctx, "late").Val(), 0)
}

// Redis stands for any installed server here: StartServer knows nothing about it.
func TestAnyServerHasVirtualTime(t *testing.T) {
	program, err := osexec.LookPath("redis-server")
	if err != nil {
		program = "valkey-server"
	}
	cluster.New(t).StartServer("memo", program, "--port", "7000", "--protected-mode", "no").WaitForPort(7000)
	memo, ctx := redis.NewClient(&redis.Options{Addr: "memo:7000"}), t.Context()
	defer memo.Close()
	equal(t, memo.Set(ctx, "key", "value", 10*time.Second).Err(), nil)
	equal(t, memo.Get(ctx, "key").Val(), "value")
	time.Sleep(11 * time.Second)
	equal(t, memo.Exists(ctx, "key").Val(), 0)
}
