package shards

import (
	"context"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/triage"
)

// gitTimeout limits how long a search waits to learn its commit.
const gitTimeout = 20 * time.Second

// searchedRevision returns the revision of the code that a command searches, as far as it is known. The scenarios of
// "sim" are part of this program, and the tests of "test" are in the working directory.
func searchedRevision(command string) triage.Revision {
	if command != "sim" {
		return revisionOf(".")
	}
	if info, ok := debug.ReadBuildInfo(); ok && strings.HasPrefix(info.Main.Version, "v") {
		return builtRevision(info)
	}
	if _, source, _, ok := runtime.Caller(0); ok && filepath.IsAbs(source) { // go run records no version.
		return revisionOf(filepath.Dir(source))
	}
	return triage.Revision{}
}

// revisionOf returns the revision of the git work tree that has a folder.
func revisionOf(folder string) triage.Revision {
	ctx, cancel := context.WithTimeout(context.Background(), gitTimeout)
	defer cancel()
	git := exec.CommandContext(ctx,
		"git", "--no-optional-locks", "status", "--porcelain=v2", "--branch", "--untracked-files=no")
	git.Dir, git.WaitDelay = folder, time.Second
	status, err := git.Output()
	if err != nil { // A search needs neither git nor a repository.
		return triage.Revision{}
	}
	return parseStatus(string(status))
}

func builtRevision(info *debug.BuildInfo) (r triage.Revision) {
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			r.Commit = setting.Value
		case "vcs.modified":
			r.Modified = setting.Value == "true"
		}
	}
	return r
}

// parseStatus reads the output of git status --porcelain=v2 --branch.
func parseStatus(status string) (r triage.Revision) {
	for line := range strings.Lines(status) {
		if commit, ok := strings.CutPrefix(strings.TrimSpace(line), "# branch.oid "); ok && commit != "(initial)" {
			r.Commit = commit
		}
		r.Modified = r.Modified || !strings.HasPrefix(line, "#")
	}
	return r
}
