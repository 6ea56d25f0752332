//go:build !unix

package cputime

import "time"

// Used returns 0, which means that the CPU time is unknown.
func Used() time.Duration { return 0 }
