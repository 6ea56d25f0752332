package control

import (
	"testing"
	"time"

	"github.com/coocood/freecache"
	"github.com/hashicorp/golang-lru/arc/v2"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/hashicorp/golang-lru/v2/expirable"
	"github.com/jellydator/ttlcache/v3"
	cmap "github.com/orcaman/concurrent-map/v2"
	gocache "github.com/patrickmn/go-cache"
	"github.com/puzpuzpuz/xsync/v4"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// The tests of this file are negative controls: ops.Check calls the methods of third-party types without known bugs
// concurrently, and must report nothing.
func TestLRU(t *testing.T) {
	type cache = lru.Cache[string, int]
	ops.Check(t, func() *cache { c, _ := lru.New[string, int](2); return c },
		(*cache).Add, (*cache).Get, (*cache).Peek, (*cache).ContainsOrAdd, (*cache).PeekOrAdd, (*cache).Remove,
		(*cache).RemoveOldest, (*cache).Keys, (*cache).Len, (*cache).Resize, (*cache).Purge)
}

func TestTwoQueue(t *testing.T) {
	type cache = lru.TwoQueueCache[string, int]
	ops.Check(t, func() *cache { c, _ := lru.New2Q[string, int](4); return c },
		(*cache).Add, (*cache).Get, (*cache).Peek, (*cache).Remove, (*cache).Keys, (*cache).Len, (*cache).Purge)
}

func TestARC(t *testing.T) {
	type cache = arc.ARCCache[string, int]
	ops.Check(t, func() *cache { c, _ := arc.NewARC[string, int](2); return c },
		(*cache).Add, (*cache).Get, (*cache).Peek, (*cache).Remove, (*cache).Keys, (*cache).Len, (*cache).Purge)
}

func TestExpirable(t *testing.T) {
	type cache = expirable.LRU[string, int]
	ops.Check(t, func() *cache { return expirable.NewLRU[string, int](2, nil, time.Hour) },
		(*cache).Add, (*cache).Get, (*cache).Peek, (*cache).Remove, (*cache).RemoveOldest, (*cache).Keys, (*cache).Len,
		(*cache).Purge, ops.MayLeak())
}

func TestGoCache(t *testing.T) {
	type cache = gocache.Cache
	ops.Check(t, func() *cache { return gocache.New(time.Hour, 0) }, (*cache).SetDefault, (*cache).Add,
		(*cache).Replace, (*cache).Get, (*cache).Delete, (*cache).ItemCount, (*cache).Flush, (*cache).DeleteExpired)
}

func TestTTLCache(t *testing.T) {
	type cache = ttlcache.Cache[string, int]
	ops.Check(t, func() *cache {
		return ttlcache.New(ttlcache.WithTTL[string, int](time.Hour), ttlcache.WithCapacity[string, int](2))
	},
		(*cache).Set, (*cache).Has, (*cache).Delete, (*cache).GetOrSetFunc, (*cache).Len, (*cache).Keys,
		(*cache).DeleteAll, (*cache).Touch)
}

func TestConcurrentMap(t *testing.T) {
	type cache = cmap.ConcurrentMap[string, int]
	ops.Check(t, cmap.New[int],
		cache.Set, cache.Get, cache.SetIfAbsent, cache.Has, cache.Remove, cache.Pop, ops.Named("Upsert", upsert))
}

func upsert(m cmap.ConcurrentMap[string, int], key string, value int) int {
	return m.Upsert(key, value, func(_ bool, old, more int) int { return old + more })
}

func TestFreeCache(t *testing.T) {
	type cache = freecache.Cache
	forever := ops.Arg(func(int) int { return 0 }) // the expiry of each entry: 0 means never
	ops.Check(t, func() *cache { return freecache.NewCache(0) },
		(*cache).Set, (*cache).Get, (*cache).GetOrSet, (*cache).Del, (*cache).EntryCount, (*cache).Clear, forever,
		ops.Arg(func(choice int) []byte { return []byte("abcd")[:1+choice%4] }))
}

func TestXsyncMap(t *testing.T) {
	type cache = xsync.Map[string, int]
	ops.Check(t, func() *cache { return xsync.NewMap[string, int]() },
		(*cache).Load, (*cache).Store, (*cache).LoadOrStore, (*cache).LoadAndStore, (*cache).LoadAndDelete,
		(*cache).Delete, (*cache).Clear)
}
