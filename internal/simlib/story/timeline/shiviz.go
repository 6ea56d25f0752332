package timeline

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/sim/trace"
)

// shiVizHeader is the header that ShiViz expects in a file: the expression that parses an event, and a line
// with the delimiter between runs, which is empty. For pasted text, ShiViz uses the same expression by default.
const shiVizHeader = `(?<event>.*)\n(?<host>\S*) (?<clock>{.*})` + "\n\n"

// writeShiViz writes a run for ShiViz, a viewer of distributed logs. Each event has two lines: what happened, then the
// host and its vector clock. The steps of tasks and log lines are omitted, but the vector clock of a step's cause is
// still merged into the clocks of all later events of its node.
func writeShiViz(w io.Writer, s *scene) error {
	out := bufio.NewWriter(w)
	fmt.Fprint(out, shiVizHeader)
	clocks := make([][]uint64, len(s.nodes)) // by node: what it knows of each other node
	for node := range clocks {
		clocks[node] = make([]uint64, len(s.nodes))
	}
	after := make([][]uint64, len(s.events)) // by event: the clock after it
	for i, e := range s.events {
		if e.ID == 0 {
			continue
		}
		// Use the node on which the event happened, and not the node at which the diagram draws it: a receiver does not
		// know about lost messages.
		node := s.lanes[s.lane(e.Lane)].node
		if cause := s.cause[i]; cause != none {
			for other, known := range after[cause] {
				clocks[node][other] = max(clocks[node][other], known)
			}
		}
		if e.Kind != trace.Step {
			clocks[node][node]++
			clock, err := s.vector(clocks[node])
			if err != nil {
				return err
			}
			what := strings.Fields(e.Kind.String() + " " + e.Text)
			fmt.Fprintf(out, "%s\n%s %s\n", strings.Join(what, " "), hostName(s.nodes[node]), clock)
		}
		after[i] = slices.Clone(clocks[node])
	}
	return out.Flush()
}

// vector returns a clock as JSON, without the hosts of which nothing is known.
func (s *scene) vector(clock []uint64) ([]byte, error) {
	known := map[string]uint64{}
	for node, count := range clock {
		if count > 0 {
			known[hostName(s.nodes[node])] = count
		}
	}
	return json.Marshal(known)
}

// hostName replaces blanks, which would end the name.
func hostName(node string) string { return strings.Join(strings.Fields(node), "_") }
