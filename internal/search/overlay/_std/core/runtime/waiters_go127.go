// Added to package runtime by windtunnel: the cache of the records of waiting goroutines, until Go 1.27.

//go:build !go1.28

package runtime

func seededDropWaiters(pp *p) { pp.sudogcache = pp.sudogcache[:0] }
