package loadcmd

import (
	"os"
	"path/filepath"
	"regexp"

	"github.com/windtunnel/windtunnel/core"
)

// plainName matches the job IDs that are safe as file names.
var plainName = regexp.MustCompile(`^\w+$`)

// runningFile returns the file in which `windtunnel run` stores the address of its embedded gate while a job runs
// there, or "" if the user has no folder for that file.
func runningFile(job string) string {
	cache, err := os.UserCacheDir()
	if err != nil || !plainName.MatchString(job) {
		return ""
	}
	return filepath.Join(cache, "windtunnel", "running", job)
}

// announceLocalGate lets other commands of this user find the gate of a job that runs in this process, until withdraw
// is called. If the announcement fails, the job still runs.
func announceLocalGate(job string, gate core.Address) (withdraw func()) {
	file := runningFile(job)
	if file == "" || os.MkdirAll(filepath.Dir(file), 0o700) != nil || os.WriteFile(file, []byte(gate), 0o600) != nil {
		return func() {}
	}
	return func() { _ = os.Remove(file) } // a leftover file is harmless: its job has ended
}

// useLocalGateIfAny points the flags at the embedded gate of a local `windtunnel run` process, if such a process runs
// the job. That gate has no certificates.
func (f *jobFlags) useLocalGateIfAny() {
	if gate, err := os.ReadFile(runningFile(f.Job)); err == nil {
		f.gateFlags = gateFlags{Gate: string(gate)}
	}
}
