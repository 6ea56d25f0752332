package narrative

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// LogLine is a line that the program of a node has printed.
type LogLine struct {
	Node string        `json:"node"`
	At   time.Duration `json:"at"` // virtual time, exact to about the latency of the network
	Text string        `json:"text"`
}

// Log is the output of all nodes of a cluster, by time.
type Log []LogLine

func logOf(events []trace.Event) Log {
	var log Log
	for _, e := range events {
		if e.Kind == trace.Log {
			log = append(log, LogLine{e.Lane, e.At, e.Text})
		}
	}
	slices.SortStableFunc(log, func(a, b LogLine) int { return cmp.Compare(a.At, b.At) })
	return log
}

// Bytes returns the log as the content of a file.
func (l Log) Bytes() []byte {
	var b bytes.Buffer
	for _, line := range l {
		fmt.Fprintf(&b, "%12.6f %s: %s\n", line.At.Seconds(), line.Node, line.Text)
	}
	return b.Bytes()
}

// A report shows the last maxTailLines lines of each of the maxTailNodes nodes that have printed most recently.
const (
	maxTailLines = 5
	maxTailNodes = 5
)

// tail returns the last lines of each node up to a time, grouped by node. It leaves out the node named except.
func (l Log) tail(until time.Duration, except string) Log {
	var tail Log
	lines := map[string]int{}
	for _, line := range slices.Backward(l) {
		taken := lines[line.Node]
		full := taken == maxTailLines || taken == 0 && len(lines) == maxTailNodes
		if line.At <= until && line.Node != except && !full && strings.TrimSpace(line.Text) != "" {
			lines[line.Node]++
			tail = append(tail, line)
		}
	}
	slices.Reverse(tail)
	slices.SortStableFunc(tail, func(a, b LogLine) int { return cmp.Compare(a.Node, b.Node) })
	return tail
}

// withoutStartup returns a log without what installed servers print when they first start.
func (l Log) withoutStartup(guests []overlay.Guest) Log {
	return slices.DeleteFunc(slices.Clone(l), func(line LogLine) bool {
		return slices.ContainsFunc(guests, func(g overlay.Guest) bool {
			return g.Node == line.Node && g.Started == line.At
		})
	})
}
