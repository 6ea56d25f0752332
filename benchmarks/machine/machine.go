// Package machine names the machine on which figures were measured.
package machine

import (
	"fmt"
	"os"
	"runtime"
	"strings"
)

// Describe describes the machine in one line.
func Describe() string {
	return fmt.Sprintf("%s, %d cores (GOMAXPROCS %d), %s, %s/%s%s.",
		processor(), runtime.NumCPU(), runtime.GOMAXPROCS(0), runtime.Version(), runtime.GOOS, runtime.GOARCH,
		initialLoadAverage())
}

// processor returns the CPU model according to /proc/cpuinfo, which only Linux has.
func processor() string {
	text, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return "Unnamed processor"
	}
	for line := range strings.Lines(string(text)) {
		if key, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return "Unnamed processor"
}

// initialLoadAverage returns the machine's load average when the run began.
func initialLoadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	fields := strings.Fields(string(text))
	if err != nil || len(fields) == 0 {
		return ""
	}
	return ", load " + fields[0] + " at the start"
}
