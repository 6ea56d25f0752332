// Added to package runtime by windtunnel: the cache of the records of waiting goroutines. Go 1.28 has renamed it.

//go:build go1.28

package runtime

func seededDropWaiters(pp *p) { pp.waitingGCache = pp.waitingGCache[:0] }
