//go:build !unix

package shards

import "time"

// cpuTime returns 0, which reports show as unknown.
func cpuTime() time.Duration { return 0 }
