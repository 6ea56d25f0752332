package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
)

// writeFaults writes the faults that were injected into the simulated machines and the network of a cluster.
func (f Finding) writeFaults(b *strings.Builder) {
	if len(f.Machines) == 0 {
		return
	}
	b.WriteString("what goes wrong on its machines:\n")
	for _, fault := range summarizeThreadDelays(f.Machines) {
		fmt.Fprintf(b, "  %s after %v: %s\n", cmp.Or(fault.Node, "network"), fault.At.Round(time.Microsecond),
			withLine(fault.What, fault.Place))
		lost := fault.Lost[max(0, len(fault.Lost)-maxLost):]
		if more := len(fault.Lost) - len(lost); more > 0 {
			fmt.Fprintf(b, "    %s lost\n", textfmt.Plural(more, "earlier change"))
		}
		for _, change := range lost {
			fmt.Fprintf(b, "    %s\n", withLine(change.What+", by", change.Place))
		}
	}
	if f.Disks != "" {
		fmt.Fprintf(b, "disks after the power cut: %s\n", f.Disks)
	}
}

// maxThreadDelays is how many delays of the threads of one node a report lists. A run that is not shrunk has dozens.
const maxThreadDelays = 4

// summarizeThreadDelays replaces the thread delays of each node that has many by a single summary fault, at the
// position of the node's first delay.
func summarizeThreadDelays(faults []narrative.MachineFault) (summary []narrative.MachineFault) {
	byNode := map[string][]int{}
	for i, fault := range faults {
		if fault.IsThreadDelay() {
			byNode[fault.Node] = append(byNode[fault.Node], i)
		}
	}
	for i, fault := range faults {
		switch delays := byNode[fault.Node]; {
		case !fault.IsThreadDelay() || len(delays) <= maxThreadDelays:
			summary = append(summary, fault)
		case i == delays[0]:
			last := faults[delays[len(delays)-1]].At.Round(time.Microsecond)
			fault.What = fmt.Sprintf("its threads are delayed %d times, the last time after %v", len(delays), last)
			summary = append(summary, fault)
		}
	}
	return summary
}

// withLine appends a source position and its line of code to a text. If the position is not known, it removes a
// trailing ", by" instead.
func withLine(text string, p gotest.Place) string {
	if p.File == "" {
		return strings.TrimSuffix(text, ", by")
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s  %s", text, p, p.Text))
}

// maxLost is how many lost disk changes a report lists for each power cut. It lists at most three for each file.
const maxLost = 24

// writeLastLines lists what the nodes have printed last.
func (f Finding) writeLastLines(b *strings.Builder) {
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

// maxTailWidth is how many characters of a line of a node's output a report shows.
const maxTailWidth = 200
