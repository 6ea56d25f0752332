package group

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// maxSweeps bounds the passes of KillMarked, because a process may start another process before it is killed.
const maxSweeps = 5

// KillMarked kills the descendants of a command that have left its process group. They have lost their parent, so they
// are identified by the environment variable NAME=VALUE that they have inherited, which must be unique to the command.
func KillMarked(command *exec.Cmd, variable string) {
	for sweep, found := 0, command.Process != nil; found && sweep < maxSweeps; sweep++ {
		found = false
		for _, pid := range startedAfter(command.Process.Pid) {
			if leader, _ := syscall.Getpgid(pid); leader == command.Process.Pid {
				continue
			}
			environment, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid)) // The process may have ended.
			if slices.Contains(strings.Split(string(environment), "\x00"), variable) {
				found = syscall.Kill(pid, syscall.SIGKILL) == nil || found
			}
		}
	}
}

// startedAfter returns the processes that may be newer than the process first. IDs increase until they wrap around. If
// the latest ID, the last field of /proc/loadavg, shows that they have wrapped, it returns all processes.
func startedAfter(first int) (pids []int) {
	entries, _ := os.ReadDir("/proc") // Without /proc, only the command's process group is killed.
	load, _ := os.ReadFile("/proc/loadavg")
	last, _ := strconv.Atoi(strings.TrimSpace(string(load[bytes.LastIndexByte(load, ' ')+1:])))
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil && (pid > first || last < first) {
			pids = append(pids, pid)
		}
	}
	return pids
}
