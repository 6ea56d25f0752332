package pushlog

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// resultLimit is the maximum size of a result that fits in a message, in bytes.
const resultLimit = core.DefaultMessageLimit - 1<<14

// fitResult removes details, but not the sums, until a job's result fits in one message: no client could receive a
// larger message.
func fitResult(r *protocol.JobResult, limit int) {
	for _, detail := range []struct {
		name string
		drop func()
	}{
		{"the list of failed requests", func() {
			for i := range r.Workflows {
				r.Workflows[i].Failures = nil
			}
		}},
		{"the accounting of single shards", func() { r.Books.Lines = nil }},
		{"the list of lost attempts", func() { r.Lost = nil }},
		{"what was measured of single steps", func() {
			for i := range r.Workflows {
				r.Workflows[i].Steps = nil
			}
		}},
		{"the results of single workflows", func() { r.Workflows = nil }},
	} {
		before := encodedSize(r)
		if before <= limit {
			return
		}
		detail.drop()
		if encodedSize(r) == before {
			continue // the result did not have this detail
		}
		r.Message = strings.TrimPrefix(r.Message+"; too large for one message: "+detail.name+" was left out", "; ")
	}
}

// Strip makes a window fit in a push, and returns its size. Over the limit, it loses its steps and failures, then its
// quantiles, which the error reports. It keeps its counts.
func Strip(w *stats.Window, limit int) (bytes int, err error) {
	bytes = encodedSize(w)
	if bytes <= limit {
		return bytes, nil
	}
	for i := range w.Parts {
		w.Parts[i].Tally.Steps, w.Parts[i].Tally.Failures = nil, nil // the job's result still has them
	}
	bytes = encodedSize(w)
	if bytes <= limit {
		return bytes, nil
	}
	for i := range w.Parts {
		w.Parts[i].Tally.Measures = stats.Measures{}
	}
	return encodedSize(w), fmt.Errorf(
		"window %d: %d bytes, limit %d: window over the push limit, pushed without its quantiles",
		w.K, bytes, limit) // K is the index of the window.
}

func encodedSize(m wire.Message) int { return len(wire.Marshal(m)) }
