// Added to package runtime by windtunnel: empties a P's cache of sudogs, which Go 1.28 calls waitingGCache.

//go:build go1.28

package runtime

func seededDropWaiters(pp *p) { pp.waitingGCache = pp.waitingGCache[:0] }
