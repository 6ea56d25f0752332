package findings

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// shrinkProgress shows that shrinking is working, also while it finds nothing smaller.
type shrinkProgress struct {
	printf func(format string, args ...any)

	mu  sync.Mutex // guards what follows, and printf: runs end concurrently
	now explore.Progress
}

func (p *shrinkProgress) set(now explore.Progress) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.now.Choices = now.Choices
}

// watch wraps body so that the progress is printed after each run.
func (p *shrinkProgress) watch(body explore.Body) explore.Body {
	return func(chooser choice.Chooser, keep bool) explore.Outcome {
		outcome := body(chooser, keep)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.now.Runs++
		p.printf("%s: shrinking, %d of %d choices left after %d runs\n",
			p.now.Scenario, p.now.Choices, p.now.Before, p.now.Runs)
		return outcome
	}
}

// everySecond returns a function that prints to out, if that is not nil, at most once a second.
func everySecond(out io.Writer, now func() time.Time) func(format string, args ...any) {
	last := now()
	return func(format string, args ...any) {
		if at := now(); out != nil && at.Sub(last) >= time.Second {
			last = at
			fmt.Fprintf(out, format, args...)
		}
	}
}
