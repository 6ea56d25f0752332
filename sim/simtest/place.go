package simtest

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// replayCommand returns the command that replays a recorded failure, to be run at the module's root.
func replayCommand(test, file string) string {
	return fmt.Sprintf("%s -sim.replay=%s", testCommand(test), textfmt.ShellQuote(relativeToRoot(file)))
}

// seedCommand returns the command that runs a seed again without a failure file, to be run at the module's
// root.
func seedCommand(test string, found explore.Found) string {
	command := testCommand(test)
	// Only a random search can be repeated from its seed alone; an exhaustive search, for example, cannot.
	if found.File.Strategy != explore.Random.Name {
		return command
	}
	return command + fmt.Sprintf(" -sim.seed=%d -sim.seeds=1", found.Seed)
}

// testCommand returns the command that runs one test of this package, to be run at the module's root.
func testCommand(test string) string {
	here, _ := os.Getwd() // go test starts tests in the folder of their package.
	folder := "."
	if relative := relativeToRoot(here); relative != here && relative != "." {
		folder = "./" + relative
	}
	return fmt.Sprintf("%s %s -run '%s'", goTest(), folder, gotool.RunPattern(test))
}

// relativeToRoot returns a path below the module's root relative to that root, and other paths unchanged.
func relativeToRoot(path string) string {
	// Outside a module, Rel fails for an absolute path, which is then returned unchanged.
	relative, err := filepath.Rel(gotool.ModuleOf("."), path)
	if err != nil || !filepath.IsLocal(relative) {
		return path
	}
	return filepath.ToSlash(relative)
}
