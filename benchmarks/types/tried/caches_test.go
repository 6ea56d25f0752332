package tried

import (
	"context"
	"testing"
	"time"

	"github.com/allegro/bigcache/v3"
	"github.com/bluele/gcache"
	"github.com/dgraph-io/ristretto/v2"
	"github.com/jellydator/ttlcache/v3"
	"github.com/maypok86/otter/v2"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// Each test of this file runs ops.Check on a cache of a public module. ops.Check calls the listed methods concurrently,
// and looks for bugs. An operation in ops.First is called before the goroutines start, and an operation in ops.Last is
// the final call of its goroutine. With ops.AnyResult, only panics, hangs and leaks count, and not wrong results.
func TestBigCache(t *testing.T) {
	type cache = bigcache.BigCache
	config := bigcache.Config{Shards: 1, LifeWindow: time.Hour, CleanWindow: time.Second, MaxEntrySize: 8}
	ops.Check(t, func() *cache {
		c, err := bigcache.New(context.Background(), config)
		if err != nil {
			t.Fatal(err)
		}
		return c
	},
		(*cache).Set, (*cache).Get, (*cache).Append, (*cache).Delete, (*cache).Len, (*cache).Reset,
		ops.Last((*cache).Close))
}

func TestGCache(t *testing.T) {
	ops.Check(t, func() gcache.Cache { return gcache.New(2).LRU().Build() }, gcache.Cache.Set, gcache.Cache.Get,
		gcache.Cache.GetIFPresent, gcache.Cache.Has, gcache.Cache.Remove, gcache.Cache.Keys, gcache.Cache.Len,
		gcache.Cache.Purge)
}

func TestGCacheLoader(t *testing.T) {
	ops.Check(t, func() gcache.Cache {
		return gcache.New(2).ARC().LoaderFunc(func(key any) (any, error) { return key, nil }).Build()
	}, gcache.Cache.Set, gcache.Cache.Get, gcache.Cache.Has, gcache.Cache.Remove, gcache.Cache.Purge)
}

func TestRistretto(t *testing.T) {
	type cache = ristretto.Cache[string, int]
	ops.Check(t, func() *cache {
		c, err := ristretto.NewCache(&ristretto.Config[string, int]{NumCounters: 100, MaxCost: 10, BufferItems: 64})
		if err != nil {
			t.Fatal(err)
		}
		return c
	},
		(*cache).Set, (*cache).Get, (*cache).Del, (*cache).Clear, (*cache).Wait,
		ops.Last((*cache).Close), ops.AnyResult())
}

func TestOtter(t *testing.T) {
	type cache = otter.Cache[string, int]
	ops.Check(t, func() *cache { return otter.Must(&otter.Options[string, int]{MaximumSize: 4}) }, (*cache).Set,
		(*cache).SetIfAbsent, (*cache).GetIfPresent, (*cache).Invalidate, (*cache).InvalidateAll, (*cache).CleanUp,
		ops.Last((*cache).StopAllGoroutines))
}

func TestTTLCacheStop(t *testing.T) {
	type cache = ttlcache.Cache[string, int]
	ops.Check(t, func() *cache { return ttlcache.New(ttlcache.WithTTL[string, int](time.Hour)) },
		(*cache).Set, (*cache).Get, (*cache).Delete,
		ops.First(ops.Named("Start", func(c *cache) { go c.Start() })), ops.Last((*cache).Stop))
}
