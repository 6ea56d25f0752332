package loadcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// program is a worker that a user has written in Go (docs/load/jobs.md). `windtunnel run` starts it once for each
// datacenter.
type program struct {
	path      string
	temporary string // folder of a program that was built
	cores     uint32
	processes []*exec.Cmd
	stdin     []io.Closer // a worker ends when its stdin closes, also if this process is killed
	console   *commandIO
	stopping  atomic.Bool
	ended     sync.WaitGroup
}

// newProgram builds the Go package at path, unless path is already an executable.
func newProgram(c *commandIO, path string, cores uint32) (*program, error) {
	p := &program{path: path, cores: cores, console: c}
	file, err := os.Stat(path)
	if err == nil && file.Mode().IsRegular() && filepath.Ext(path) != ".go" {
		p.path, err = filepath.Abs(path)
		return p, err
	}
	folder, err := os.MkdirTemp("", "windtunnel-")
	if err != nil {
		return nil, err
	}
	p.temporary, p.path = folder, filepath.Join(folder, "worker.exe") // Windows needs the extension
	c.Printf("building %s\n", path)
	build := exec.CommandContext(c.Ctx, "go", "build", "-o", p.path, path)
	if file != nil && file.IsDir() { // build in that folder, which may belong to another module
		build.Dir, build.Args[len(build.Args)-1] = path, "."
	}
	build.Stdout, build.Stderr = c.Err, c.Err
	if err := build.Run(); err != nil {
		p.stop()
		if errors.Is(err, exec.ErrNotFound) {
			return nil, fmt.Errorf("--program: building %s needs Go: %w", path, err)
		}
		return nil, fmt.Errorf("--program: %s cannot be built: %w", path, err)
	}
	return p, nil
}

// start starts a worker for a datacenter's manager.
func (p *program) start(manager core.Address) error {
	command := exec.Command(p.path, "-child", "-manager", string(manager), "-cores", fmt.Sprint(p.cores),
		"-name", fmt.Sprintf("program-%d", len(p.processes)+1))
	command.Stdout, command.Stderr = p.console.Err, p.console.Err
	// The worker gets its own process group: Ctrl-C must not end it before its requests are counted.
	command.SysProcAttr = ownGroup()
	stdin, err := command.StdinPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return fmt.Errorf("--program: %w", err)
	}
	p.processes, p.stdin = append(p.processes, command), append(p.stdin, stdin)
	p.ended.Go(func() {
		err := command.Wait()
		// The worker has exited early. Interrupt the job, which would otherwise wait for a worker.
		if !p.stopping.Load() {
			p.console.Problem(fmt.Errorf("--program has ended: %w", cmp.Or(err, errors.New("exit code 0"))))
			p.console.Interrupt()
		}
	})
	return nil
}

// stop ends the workers, which have already reported their measurements.
func (p *program) stop() {
	p.stopping.Store(true)
	for i, process := range p.processes {
		_ = p.stdin[i].Close()
		_ = process.Process.Kill()
	}
	p.ended.Wait()
	if p.temporary != "" {
		_ = scratch.Remove(p.temporary)
	}
}
