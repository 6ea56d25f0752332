package races

import (
	"fmt"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/races/journey"
)

// comparisonGaps returns the calls and the values that the runs have not compared.
func (s *suite) comparisonGaps() (gaps []journey.Gap) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, host := range s.spec.Settings.ComparedHosts() {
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
	random := slices.DeleteFunc(slices.Sorted(slices.Values(s.random)), func(place string) bool {
		return place == equivalence.ResponsePlace && !s.spec.Settings.Responses
	})
	if len(random) > 0 {
		gaps = append(gaps, journey.Gap{
			What:   "the values that differ between serial runs, in " + strings.Join(random, ", "),
			Remedy: "make them deterministic if they matter",
		})
	}
	return gaps
}
