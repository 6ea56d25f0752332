package loadcmd

import (
	"fmt"
	"io"
	"os"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/internal/loadtest/live"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
)

// commandIO is the console of a command that shows a job, with the views that are open on it.
type commandIO struct {
	*remote.Process
	screen      *live.Screen // draws a running job on the terminal; nil: progress is printed as lines
	title       string       // the title of screen
	titleSuffix string       // the text after the title while --find-rate runs one of its rates
	page        *web.Page    // shows the job in a browser; nil without --web
	site        *web.Server  // serves page
}

// NewIO returns what the Run methods of this package take.
func NewIO(c *console.Console) *commandIO { return &commandIO{Process: &remote.Process{Console: c}} }

// muted returns a copy that prints nothing but problems. c itself still prints.
func (c *commandIO) muted() *commandIO {
	copied, process, terminal := *c, *c.Process, *c.Console
	terminal.Out = io.Discard
	process.Console, copied.Process = &terminal, &process
	return &copied
}

// sayf prints sentences and tables about a job, so that they fit a terminal.
func (c *commandIO) sayf(format string, args ...any) {
	c.Printf("%s", live.Fold(fmt.Sprintf(format, args...), live.Width(c.Terminal)))
}

// wrapErrorMessages makes error messages fit a terminal, too.
func (c *commandIO) wrapErrorMessages() {
	if c.Terminal != nil {
		c.Fold = func(message string) string { return live.Fold(message, live.Width(os.Stderr)) }
	}
}
