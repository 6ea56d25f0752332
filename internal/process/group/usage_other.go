//go:build !linux

package group

// UsageOf knows nothing on this system, so all real time counts, as sleep.
func UsageOf(int) Usage { return Usage{IsAsleep: true} }
