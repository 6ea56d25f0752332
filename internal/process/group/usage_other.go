//go:build !linux

package group

// UsageOf cannot measure processes on this system. It reports them as asleep, so all real time counts toward a limit.
func UsageOf(int) Usage { return Usage{IsAsleep: true} }
