package orders

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/races/footprint"
)

// histories has the statements that each request has sent in the orders so far.
//
// All orders start from the same data. So a request gets the same replies in each order, until it sends a statement
// that conflicts with another request. If that first statement differs between two orders, or is missing in one, the
// cause must be the memory of the service, such as a cache that an earlier order has filled.
type histories []requestHistory

// requestHistory has the statements of one request. A label names the verb and the tables of a statement, and a
// footprint is the data that the statement reads and writes.
type requestHistory struct {
	// The distinct sequences of labels that the request has sent, keyed by the joined labels.
	labels     map[string][]string
	footprints map[string]footprint.Footprint // by label
}

// add records the steps of one order.
func (h *histories) add(steps []Step, requests int) {
	for len(*h) < requests {
		*h = append(*h, requestHistory{map[string][]string{}, map[string]footprint.Footprint{}})
	}
	for request, own := range *h {
		var labels []string
		for _, step := range steps {
			// A step with ClockLabel only lets the request read the time, and has no statement.
			if step.Request == request && step.Label != "" && step.Label != ClockLabel {
				labels = append(labels, step.Label)
				own.footprints[step.Label] = own.footprints[step.Label].Plus(step.Footprint.Named())
			}
		}
		own.labels[strings.Join(labels, "\n")] = labels
	}
}

// dependOnMemory reports whether the first conflicting statement of some request differs between orders.
func (h histories) dependOnMemory() bool {
	for request, own := range h {
		var others footprint.Footprint
		for _, other := range slices.Concat(h[:request], h[request+1:]) {
			for _, f := range other.footprints {
				others = others.Plus(f)
			}
		}
		conflicts := func(label string) bool { return own.footprints[label].Conflicts(others) }
		firsts := map[string]bool{}
		for _, labels := range own.labels {
			first := ""
			if at := slices.IndexFunc(labels, conflicts); at >= 0 {
				first = labels[at]
			}
			firsts[first] = true
		}
		if len(firsts) > 1 {
			return true
		}
	}
	return false
}
