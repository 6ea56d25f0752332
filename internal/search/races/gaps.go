package races

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// comparisonGaps returns the "not checked" lines of windtunnel races: the service's outgoing calls and the stored
// values that the runs have not compared.
func (s *suite) comparisonGaps() (gaps []journey.Gap) {
	s.mu.Lock()
	defer s.mu.Unlock()
	gaps = s.missing.gaps(s.spec.Settings)
	if s.hasUnseenWrites { // The service changes its SQLite file without announcing its statements.
		gaps = append(gaps, journey.Gap{
			What:   "all orders of the statements, and variants of the requests",
			Remedy: "raise --seeds, and add steps that send other values",
		}, journey.Gap{
			What:   "whether the service handles requests at the same time",
			Remedy: "start it with as many workers as it has in production",
		})
	}
	for _, gap := range s.recorded.NotReached {
		gaps = append(gaps, journey.Gap{What: gap.What, Remedy: gap.Remedy})
	}
	var called []string
	for _, host := range s.spec.Settings.ComparedHosts() {
		if slices.Contains(s.compared, host) {
			called = append(called, host)
		}
		switch {
		case slices.Contains(s.uncompared, host):
			gaps = append(gaps, journey.Gap{What: "unreadable calls or mail to " + host, Remedy: fmt.Sprintf(
				"use plain HTTP/1 or SMTP, up to %d MiB in a run; for mail by TLS, trust SSL_CERT_FILE",
				maxCallBytes>>20)})
		case !slices.Contains(s.compared, host):
			gaps = append(gaps, journey.Gap{
				What:   "calls or mail to " + host,
				Remedy: "no group has sent any with an effect: check the service's host, port and TLS settings",
			})
		}
	}
	random := slices.DeleteFunc(slices.Sorted(slices.Values(s.varyingColumns)), func(place string) bool {
		return place == equivalence.ResponsePlace && !s.spec.Settings.Responses
	})
	if len(random) > 0 {
		gaps = append(gaps, journey.Gap{
			What:   "the values that differ between serial runs, in " + strings.Join(random, ", "),
			Remedy: "make them deterministic if they matter",
		})
	}
	return append(gaps, callGaps(called, len(s.spec.Settings.Idempotent) > 0)...)
}

// callGaps returns what the comparison leaves out at the stand-ins (fakes of external hosts) that have had calls.
func callGaps(called []string, hasRetries bool) []journey.Gap {
	if len(called) == 0 {
		return nil
	}
	hosts := strings.Join(called, ", ")
	gaps := []journey.Gap{{
		What:   "the order and headers of calls, GET calls, mail bodies and calls to closed ports at " + hosts,
		Remedy: "assert them in a cluster test if they matter",
	}}
	if hasRetries {
		gaps = append(gaps, journey.Gap{
			What:   "lost or repeated calls to " + hosts + " after a fault",
			Remedy: "--idempotent compares calls only without faults: count them in a cluster test",
		})
	}
	return gaps
}
