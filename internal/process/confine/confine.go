// Package confine runs a program so that it changes only the files below its TMPDIR, and neither starts nor signals a
// process. It guards against accidents, such as a generated call of a method that removes files, and not against an
// attacker. The network is the job of package firewall.
//
// A thread can restrict only itself, and the threads that it then creates inherit the restrictions. So a small
// launcher restricts itself, and then executes the program. The windtunnel command could be that launcher, but its
// start takes longer than most runs.
//
//simvet:outside it builds and runs programs
package confine

import (
	"bytes"
	"context"
	_ "embed" // for the source of the launcher
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/process/portable"
)

//go:embed launcher/main_linux.go
var launcherSource []byte

// Launcher is the path of the program that confines other programs.
type Launcher string

// Build compiles the launcher into a folder. It returns an error if this system cannot confine a program.
func Build(ctx context.Context, folder string) (Launcher, error) {
	if portable.On { // a build without the features that need Linux
		return "", fmt.Errorf("that %w", portable.NeedsLinux("it uses Landlock"))
	}
	path := filepath.Join(folder, "confine")
	if err := os.WriteFile(path+".go", launcherSource, 0o600); err != nil {
		return "", err
	}
	build := gotool.Command(ctx, folder, "build", "-ldflags=-s", "-o", path, path+".go")
	// Defaults("").Variable() clears GOFLAGS.
	build.Env = append(build.Environ(), gotool.Defaults("").Variable(), "GOWORK=off")
	if _, err := gotool.Output(build); err != nil {
		return "", err
	}
	probe := exec.CommandContext(ctx, path)
	probe.Env = []string{"TMPDIR=" + folder}
	if out, err := probe.CombinedOutput(); err != nil {
		return "", fmt.Errorf("that needs Linux 6.2 with Landlock and seccomp: %s: %w", bytes.TrimSpace(out), err)
	}
	return Launcher(path), nil
}

// Confine changes a command so that it starts confined. Its environment must have TMPDIR. The command can change the
// modes, owners and times of the files in TMPDIR only if it runs behind a firewall.Firewall.
func (l Launcher) Confine(command *exec.Cmd) {
	command.Env = append(command.Environ(), firewall.Confined)
	command.Path, command.Args = string(l), append([]string{string(l), command.Path}, command.Args[1:]...)
}
