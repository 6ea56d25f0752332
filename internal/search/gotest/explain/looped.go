package explain

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// Looped describes a failure that occurred while plain go test ran a test again and again. That repetition is the loop,
// and each run of the test in it is a round.
type Looped struct {
	Command   string `json:"command"`
	Processes int    `json:"processes"` // how many processes have run the command side by side
	settings.Rate
	Plain bool `json:"plain_run,omitempty"` // The plain run of a search has failed; it has no rate.

	// Only reports that the failure did not occur in the simulation. The fields below are set only in that case.
	Only   bool     `json:"only,omitempty"`
	Needs  []string `json:"needs,omitempty"`  // the conditions that the failure needs, as control runs have shown
	Output string   `json:"output,omitempty"` // the end of the failing round's output
	Verify string   `json:"verify,omitempty"` // the command that judges a fix
}

func (l *Looped) isOnlyInPlainGo() bool { return l != nil && l.Only }

// write writes the part of a report about the loop, if there was a loop. It omits the output for a data race, because
// the failure's message already has it.
func (l *Looped) write(b *strings.Builder, kind Kind) {
	if l == nil {
		return
	}
	if l.Output != "" && kind != Race && kind != TestRace {
		b.WriteString("output:\n")
		indent(b, l.Output)
	}
	if l.Plain {
		fmt.Fprintf(b, "the plain run has had it: %s\n", l.Command)
	} else {
		fmt.Fprintf(b, "the loop has had it in %d of %s, %d at a time, of: %s\n",
			l.Failed, textfmt.Plural(l.Runs, "run"), l.Processes, l.Command)
	}
	indent(b, strings.Join(l.Needs, "\n"))
	if l.Only {
		b.WriteString("the simulation has not had this failure, so there are no delays and no replay\n")
	}
	if l.Verify != "" {
		fmt.Fprintf(b, "after your fix: %s\n", l.Verify)
	}
}
