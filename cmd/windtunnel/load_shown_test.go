package main

import (
	"bufio"
	"bytes"
	"io"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// runningCommand is a windtunnel process that prints the progress of a load job, with its output so far, which a test
// can follow.
type runningCommand struct {
	*exec.Cmd
	t        *testing.T
	stdout   io.ReadCloser
	lines    *bufio.Scanner
	said     []string     // the lines of stdout that were read so far
	problems bytes.Buffer // stderr
}

// startCommand starts a command that shows a job.
func startCommand(t *testing.T, args ...string) *runningCommand {
	t.Helper()
	s := &runningCommand{Cmd: command(t, args...), t: t}
	s.Stderr = &s.problems
	stdout, err := s.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, s.Start())
	t.Cleanup(func() { _ = s.Process.Kill() }) // fails if the process has ended, which does not matter
	s.stdout, s.lines = stdout, bufio.NewScanner(stdout)
	return s
}

// until reads until a line matches, and returns its submatches.
func (s *runningCommand) until(pattern string) []string {
	s.t.Helper()
	wanted := regexp.MustCompile(pattern)
	for s.lines.Scan() {
		s.said = append(s.said, s.lines.Text())
		if found := wanted.FindStringSubmatch(s.lines.Text()); found != nil {
			return found
		}
	}
	_ = s.Wait()
	require.Failf(s.t, "the command ended before a line matched",
		"%s\n%s%s", pattern, strings.Join(s.said, "\n"), &s.problems)
	return nil
}

// job returns the job's id, which is printed first.
func (s *runningCommand) job() string { return s.until(`^(?:job )?(j[0-9a-z]+)(?: |$)`)[1] }

// awaitElapsed reads until a line shows requests at atLeast seconds of the job's time, or later, and returns that time.
// The first line may come before the first request.
func (s *runningCommand) awaitElapsed(atLeast float64) float64 {
	s.t.Helper()
	for {
		at, err := strconv.ParseFloat(s.until(`^ *([0-9.]+)s +[1-9]\d* of \d+`)[1], 64)
		require.NoError(s.t, err)
		if at >= atLeast {
			return at
		}
	}
}

// end reads to the end and returns the exit code and the whole output.
func (s *runningCommand) end() (code int, output string) {
	for s.lines.Scan() {
		s.said = append(s.said, s.lines.Text())
	}
	_ = s.Wait()
	return s.ProcessState.ExitCode(), strings.Join(s.said, "\n") + "\n" + s.problems.String()
}
