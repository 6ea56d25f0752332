// Added to package runtime by windtunnel: emptying a P's cache of sudogs (waiting goroutines), up to Go 1.27.

//go:build !go1.28

package runtime

func seededDropWaiters(pp *p) { pp.sudogcache = pp.sudogcache[:0] }
