package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"github.com/windtunnel/windtunnel/sim/mutate"
)

// Folders of a clone.
const (
	mutantsFolder = "testdata/mutants"
	playerFolder  = "scenarios/internal/player"
	outFolder     = "out/demo"
)

// Clone is a work tree of windtunnel's source, on a machine that can build it.
type Clone struct {
	root string // absolute
	from string // the folder to which printed paths are relative
}

// Open finds the clone that contains a folder. The error says what the user has to install or fetch.
func Open(folder string) (Clone, error) {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return Clone{}, err
	}
	root := folder
	for !isClone(root) {
		if filepath.Dir(root) == root {
			return Clone{}, fmt.Errorf("the demo rebuilds windtunnel's source, and %s is not in a clone of it; run\n"+
				"  git clone https://github.com/windtunnel/windtunnel\n"+
				"  cd windtunnel && go run ./cmd/demo", folder)
		}
		root = filepath.Dir(root)
	}
	if _, err := exec.LookPath("go"); err != nil {
		return Clone{}, errors.New("the demo needs the go command, which is not in PATH; see https://go.dev/dl")
	}
	return Clone{root: root, from: folder}, nil
}

func isClone(folder string) bool {
	for _, name := range []string{"go.mod", mutantsFolder, playerFolder} {
		if _, err := os.Stat(filepath.Join(folder, name)); err != nil {
			return false
		}
	}
	return true
}

// relative returns a path as the user would type it.
func (c Clone) relative(path string) string {
	if relative, err := filepath.Rel(c.from, path); err == nil {
		return relative
	}
	return path
}

// mutant reads the mutant that the demo shows for a Fault, which is one of the bugs that it can reintroduce.
func (c Clone) mutant(f Fault) (mutate.Mutant, error) {
	path := filepath.Join(c.root, mutantsFolder, f.Mutants[0].ID+".txtar")
	text, err := os.ReadFile(path)
	if err != nil {
		return mutate.Mutant{}, err
	}
	m, err := mutate.Parse(text)
	if err != nil {
		return m, fmt.Errorf("%s: %w", c.relative(path), err)
	}
	return m, nil
}

// build compiles the player, the command that runs the simulations, into a folder. It uses overlay unless that is
// empty.
func (c Clone) build(ctx context.Context, overlay, folder, name string, flags ...string) (player, error) {
	p := player{path: filepath.Join(folder, name), overlay: overlay}
	if runtime.GOOS == "windows" {
		p.path += ".exe"
	}
	// Without debug information, linking takes half the time.
	args := []string{"build", "-ldflags=-w", "-buildvcs=false", "-overlay=" + overlay, "-o", p.path}
	// No other build shares the packages that import a mutant. The largest has only scripts, which run briefly.
	args = append(args, "-gcflags=./scenarios=-dwarf=false -N -l")
	args = append(args, flags...)
	command := exec.CommandContext(ctx, "go", append(args, "./"+playerFolder)...)
	command.Dir = c.root
	command.Env = append(command.Environ(), "GOTMPDIR="+folder) // an interrupted build leaves temporary files
	command.WaitDelay = time.Second                             // Orphaned compilers keep the output open.

	if os.Getenv("GOGC") == "" { // With fewer garbage collections, the compiler needs about a fifth less CPU time.
		command.Env = append(command.Env, "GOGC=400")
	}
	if output, err := command.CombinedOutput(); err != nil {
		return p, fmt.Errorf("go build: %w\n%s", err, bytes.TrimSpace(output))
	}
	return p, nil
}

// buildShared compiles one binary for all faults whose mutants can be switched on at run time, because building takes
// longer than most searches. It returns a player for each of these mutants, by its ID.
func (c Clone) buildShared(ctx context.Context, faults []Fault, folder string) (map[string]player, error) {
	var mutants []mutate.Mutant
	for _, f := range faults {
		m, err := c.mutant(f)
		if err != nil {
			return nil, err
		}
		mutants = append(mutants, m)
	}
	overlay, switches, err := mutate.ApplySwitched(c.root, folder, mutants)
	if err != nil || len(switches) == 0 {
		return nil, err
	}
	shared, err := c.build(ctx, overlay, folder, "shared")
	if err != nil {
		return nil, err
	}
	players := map[string]player{}
	for id, variable := range switches {
		players[id] = player{path: shared.path, overlay: overlay, env: []string{variable}}
	}
	return players, nil
}
