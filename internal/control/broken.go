package control

import (
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/shm"
)

// Epoch is when a run begins, in ns since 1970.
const Epoch = shm.Epoch

// Broken is an invariant that a test has found broken. The test logs it, and `windtunnel test` finds it in the output.
type Broken struct {
	Name    string
	Message string
	At      time.Duration // virtual time since the run began
}

const (
	failedMark   = "windtunnel: the test has failed after "
	brokenMark   = "windtunnel: broken invariant "
	brokenFormat = "%q at %d: %q"
)

// String returns one line.
func (b Broken) String() string {
	return brokenMark + fmt.Sprintf(brokenFormat, b.Name, b.At, b.Message)
}

// FirstBroken returns the first invariant that is broken in the output of a test. It is not ok if there is none.
func FirstBroken(output string) (b Broken, ok bool) {
	_, rest, _ := strings.Cut(output, brokenMark)
	_, err := fmt.Sscanf(rest, brokenFormat, &b.Name, &b.At, &b.Message)
	return b, err == nil
}

// Failed returns the line that a test prints when it has failed. Its process continues for some time.
func Failed(at time.Duration) string { return failedMark + at.String() + "\n" }

// CutFailed returns when a test has failed first, or 0, and its output without these lines.
func CutFailed(output string) (at time.Duration, rest string) {
	for {
		before, line, found := strings.Cut(output, failedMark)
		if !found {
			return at, output
		}
		text, after, _ := strings.Cut(line, "\n")
		if at == 0 {
			at, _ = time.ParseDuration(text) // otherwise it is not known
		}
		output = before + after
	}
}
