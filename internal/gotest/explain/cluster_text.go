package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/gotest"
)

// machines lists what went wrong on machines.
func (f Finding) machines(b *strings.Builder) {
	if len(f.Machines) == 0 {
		return
	}
	b.WriteString("what goes wrong on its machines:\n")
	for _, fault := range f.Machines {
		fmt.Fprintf(b, "  %s after %v: %s\n", cmp.Or(fault.Node, "network"), fault.At.Round(time.Microsecond),
			withLine(fault.What, fault.Place))
		lost := fault.Lost[max(0, len(fault.Lost)-maxLost):]
		if more := len(fault.Lost) - len(lost); more > 0 {
			fmt.Fprintf(b, "    %s lost\n", campaign.Plural(more, "earlier change"))
		}
		for _, change := range lost {
			fmt.Fprintf(b, "    %s\n", withLine(change.What+", by", change.Place))
		}
	}
	if f.Disks != "" {
		fmt.Fprintf(b, "disks after the power cut: %s\n", f.Disks)
	}
}

// withLine adds a place to a text, if it is known.
func withLine(text string, p gotest.Place) string {
	if p.File == "" {
		return strings.TrimSuffix(text, ", by")
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s  %s", text, p, p.Text))
}

// maxLost is how many lost changes a report has of each power cut.
const maxLost = 8

// logs lists what the nodes have printed last.
func (f Finding) logs(b *strings.Builder) {
	if len(f.LastLines) > 0 {
		b.WriteString("last output of its nodes:\n")
	}
	for _, line := range f.LastLines {
		fmt.Fprintf(b, "  %s after %v: %.*s\n", line.Node, line.At.Round(time.Millisecond), maxTailWidth, line.Text)
	}
	if f.Log != "" {
		fmt.Fprintf(b, "all output: %s\n", f.Log)
	}
}

const maxTailWidth = 200
