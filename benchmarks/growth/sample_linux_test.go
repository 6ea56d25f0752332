package growth

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

const (
	maxWait  = 10 * time.Minute // for one measurement
	maxStart = time.Minute      // for the first lines of a server
)

// programs builds each program once, when a row needs it.
type programs struct {
	folder string
	built  map[string]string // paths, by name
}

// build returns the path of a program that the go command builds with these arguments.
func (p *programs) build(t *testing.T, name, folder, verb string, args ...string) string {
	if p.built[name] == "" {
		path := filepath.Join(p.folder, name)
		command := exec.CommandContext(t.Context(), "go", append([]string{verb, "-C", folder, "-o", path}, args...)...)
		printed, err := command.CombinedOutput()
		require.NoError(t, err, "%s", printed)
		p.built[name] = path
	}
	return p.built[name]
}

// sample is one measurement of a row. Inputs and outputs go through files, to keep this process small: Linux includes
// its peak memory in the peak memory of each process that it starts.
type sample struct {
	*testing.T
	*programs
	n       int    // the size of the input
	folder  string // empty at first; the working directory of commands
	cost    cost
	ctx     context.Context
	cancel  func()
	running []*process
}

func newSample(t *testing.T, shared *programs, folder string, n int) *sample {
	require.NoError(t, os.Mkdir(folder, 0o700))
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	return &sample{T: t, programs: shared, n: n, folder: folder, ctx: ctx, cancel: cancel}
}

func (s *sample) close() {
	s.cancel()
	for _, p := range s.running {
		_ = p.Wait() // The process has been interrupted, or awaited before.
	}
	require.NoError(s, scratch.Remove(s.folder))
}

func (s *sample) path(name string) string { return filepath.Join(s.folder, name) }

// write writes a file: a head, count items, and a tail. An item is a format, whose argument is its number.
func (s *sample) write(name, head string, count int, item, tail string) {
	require.NoError(s, os.MkdirAll(filepath.Dir(s.path(name)), 0o700))
	file, err := os.Create(s.path(name))
	require.NoError(s, err)
	defer file.Close()
	out := bufio.NewWriter(file)
	out.WriteString(head)
	for i := range count {
		fmt.Fprintf(out, item, i, uint32(i)*2654435761) // The second number does not compress.
	}
	out.WriteString(tail)
	require.NoError(s, out.Flush())
}

func (s *sample) writeText(name, text string) { s.write(name, text, 0, "", "") }

// process is a program that a sample has started.
type process struct {
	*exec.Cmd
	sample *sample
	log    string // the file with its output
}

func (s *sample) start(program string, args ...string) *process {
	log, err := os.CreateTemp(s.programs.folder, "log")
	require.NoError(s, err)
	defer log.Close()
	p := &process{exec.CommandContext(s.ctx, program, args...), s, log.Name()}
	p.Dir, p.Stdout, p.Stderr = s.folder, log, log
	p.Cancel, p.WaitDelay = func() error { return p.Process.Signal(os.Interrupt) }, time.Minute
	require.NoError(s, p.Start())
	s.running = append(s.running, p)
	return p
}

// windtunnel starts the command.
func (s *sample) windtunnel(args ...string) *process {
	return s.start(s.build(s.T, "windtunnel", "../..", "build", "./cmd/windtunnel"), args...)
}

func (p *process) output() string {
	text, err := os.ReadFile(p.log)
	require.NoError(p.sample, err)
	return string(text)
}

// await returns the first group of a pattern, as soon as the process has printed it.
func (p *process) await(pattern string) string {
	for began := time.Now(); ; {
		if found := regexp.MustCompile(pattern).FindStringSubmatch(p.output()); found != nil {
			return found[1]
		}
		require.Less(p.sample, time.Since(began), maxStart, "%v has not printed %s:\n%s", p.Args, pattern, p.output())
		time.Sleep(10 * time.Millisecond)
	}
}

// exits waits until the process has ended with one of these exit codes. Its cost does not count.
func (p *process) exits(codes ...int) *process {
	err := p.Wait()
	if !slices.Contains(codes, p.ProcessState.ExitCode()) {
		printed := p.output()
		p.sample.Fatalf("%.300q: %v, must be one of %v:\n%s", p.Args, err, codes, printed[max(0, len(printed)-3000):])
	}
	return p
}

// measure is like exits, but adds the cost of the process, and of the children that it has awaited, to the sample.
func (p *process) measure(codes ...int) *process {
	state, c := p.exits(codes...).ProcessState, &p.sample.cost
	c.cpu += state.UserTime() + state.SystemTime()
	c.memory = max(c.memory, float64(state.SysUsage().(*syscall.Rusage).Maxrss)/1024) // Linux counts kB.
	return p
}
