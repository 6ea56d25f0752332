package outcome

import (
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// phasesOf returns the quantiles of the duration of each phase of a request: DNS lookup, connecting, TLS handshake, the
// wait for the first byte, and the transfer. It leaves out the phases that no request had.
func phasesOf(times *stats.PhaseTimes) map[string]results.Quantiles {
	if times == nil {
		return nil
	}
	out := map[string]results.Quantiles{}
	for name, s := range times.All() {
		if s.Count() > 0 {
			out[name] = quantilesOf(s)
		}
	}
	return out
}

// phaseLines shows the phases of connecting if at least one in twenty requests has waited for a new connection, since
// this is often a mistake in the job or the target. verbose shows all phases.
func phaseLines(b *strings.Builder, d *results.Document, verbose bool) {
	connecting := d.Phases["connect"].Count*20 >= d.Ended()
	for _, p := range d.PhasesInOrder() {
		if verbose || connecting && p.OfConnecting {
			fmt.Fprintf(b, "  %-16s p50 %-7s p99 %-7s of %d requests\n", "  "+p.Name, Milliseconds(p.P50),
				Milliseconds(p.P99), p.Count)
		}
	}
}

// Phases returns the phases of one request as text that follows its time: " (connecting 0.10ms, first byte 12ms)".
func Phases(p stats.Phases) string {
	var times stats.Tally
	times.Sent(stats.Sample{Phases: p})
	var parts []string
	if times.Measures.Phases != nil {
		for name, s := range times.Measures.Phases.All() {
			if s.Count() > 0 {
				parts = append(parts, results.PhaseText(name)+" "+Duration(s.Max()))
			}
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}
