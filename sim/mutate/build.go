package mutate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	processgroup "github.com/windtunnel/windtunnel/internal/process/group"
)

var (
	errDoesNotBuild = errors.New("it does not build")
	errDoesNotVet   = errors.New("it does not vet")
)

// goTool runs the go command at the root and returns what it printed.
func (r *runner) goTool(ctx context.Context, args ...string) (string, error) {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir = r.Root
	output, err := command.CombinedOutput()
	return string(output), err
}

// target says which test binary judges a mutant.
type target struct {
	packagePath string
	hasDetector bool // the binary is built with -race
}

func (r *runner) targetOf(m Mutant) target { return target{r.packageOf(m), m.Invariant == dataRace} }

// build compiles a package's test binary, with an overlay unless it is "". Without debug information it links in half
// the time.
func (r *runner) build(ctx context.Context, t target, overlay, binary string) error {
	args := []string{"test", "-c", "-vet=off", "-ldflags=-w", "-o", binary}
	if t.hasDetector {
		args = append(args, "-race")
	}
	if overlay != "" {
		args = append(args, "-overlay", overlay)
	}
	output, err := r.goTool(ctx, append(args, t.packagePath)...)
	if err != nil {
		return fmt.Errorf("%w: %s", errDoesNotBuild, excerpt(output))
	}
	if _, err := os.Stat(binary); err != nil {
		return fmt.Errorf("%w: package %s has no tests", errDoesNotBuild, t.packagePath)
	}
	return nil
}

// vet runs go vet on the packages that the mutant changes. A mutant that fails go vet is useless, because go test
// reports that mistake before any test runs.
func (r *runner) vet(ctx context.Context, m Mutant, overlay string) error {
	if output, err := r.vetAll(ctx, overlay, m); err != nil {
		return fmt.Errorf("%w: %s", errDoesNotVet, excerpt(output))
	}
	return nil
}

// vetAll runs go vet on the packages that mutants change, and returns what it printed.
func (r *runner) vetAll(ctx context.Context, overlay string, mutants ...Mutant) (string, error) {
	args := []string{"vet", "-overlay", overlay}
	var folders []string
	for _, m := range mutants {
		for _, name := range m.files() {
			folders = append(folders, "./"+path.Dir(name))
		}
	}
	slices.Sort(folders)
	return r.goTool(ctx, append(args, slices.Compact(folders)...)...)
}

// A process is the result of running a test binary.
type process struct {
	output string
	hung   bool // the process has timed out
	failed bool
}

// execute runs a test binary in a folder. A binary may contain several mutants, and binary.active names the mutant to
// enable.
func (r *runner) execute(ctx context.Context, binary program, folder string, args ...string) (process, error) {
	var output bytes.Buffer
	ended, err := processgroup.Test{
		Binary: binary.path, Folder: folder, Args: args, Env: []string{activeVariable + "=" + binary.active},
		Output: &output, Timeout: r.Timeout,
	}.Run(ctx)
	p := process{output: output.String(), hung: ended.TimedOut, failed: err != nil}
	if ctx.Err() != nil {
		return p, context.Cause(ctx)
	}
	var exit *exec.ExitError
	if err != nil && !p.hung && !errors.As(err, &exit) {
		return p, fmt.Errorf("run %s: %w", filepath.Base(binary.path), err)
	}
	return p, nil
}

// excerpt returns the first lines of an output, for use in a message.
func excerpt(output string) string {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "# ") })
	if len(lines) > 3 {
		lines = append(lines[:3], "...")
	}
	return strings.Join(lines, "\n\t")
}
