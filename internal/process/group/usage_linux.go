package group

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// The positions of fields in /proc/PID/stat, counted from the field after the name.
const stateField, groupField, userField, systemField, childUserField, childSystemField = 0, 2, 11, 12, 13, 14

// UsageOf returns the state of a process group. The times include the children that its processes have waited for.
func UsageOf(leader int) (u Usage) {
	for _, pid := range startedAfter(leader - 1) {
		fields := readStat(fmt.Sprintf("/proc/%d/stat", pid))
		if fields == nil || fields[groupField] != strconv.Itoa(leader) {
			continue
		}
		user := ticks(fields[userField]) + ticks(fields[childUserField])
		u.User, u.CPU = u.User+user, u.CPU+user+ticks(fields[systemField])+ticks(fields[childSystemField])
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid)) // The pattern is valid.
		for _, thread := range threads {
			if fields := readStat(thread); fields != nil {
				u.IsBusy = u.IsBusy || strings.ContainsAny(fields[stateField], "RD")
				u.IsAsleep = u.IsAsleep || fields[stateField] == "S"
			}
		}
	}
	u.IsAsleep = u.IsAsleep && !u.IsBusy
	return u
}

// readStat returns the fields after the name, which may have spaces. It returns nil if the process has ended.
func readStat(path string) []string {
	text, _ := os.ReadFile(path)
	if fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:])); len(fields) > childSystemField {
		return fields
	}
	return nil
}

func ticks(field string) time.Duration {
	const tick = 10 * time.Millisecond
	n, _ := strconv.Atoi(field) // The kernel writes only digits.
	return time.Duration(n) * tick
}
