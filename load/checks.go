package load

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// checks are the checks of a workflow that apply to User.HTTP. The body belongs to the function, so package jobfile
// warns of checks of the body.
type checks struct {
	statuses [][]load.StatusRange // a status must be in a range of each list; none: it must be under 400
	headers  []load.Check
	slowest  time.Duration // 0: any time
	tooSlow  string        // the cause of a slower response
}

// newChecks prepares the checks of a valid target.
func newChecks(all []load.Check) (c checks) {
	for _, k := range all {
		switch k.Kind {
		case load.CheckStatus:
			ranges, _ := k.Statuses()
			c.statuses = append(c.statuses, ranges)
		case load.CheckHeader:
			c.headers = append(c.headers, k)
		case load.CheckTime:
			c.slowest, _ = time.ParseDuration(k.Want)
			c.tooSlow = k.Failure()
		}
	}
	return c
}

// judgeHeader sets the outcome of a request by the header of its response.
func (c *checks) judgeHeader(s *load.Sample, answer *http.Response) {
	s.Status, s.Outcome, s.Cause = answer.StatusCode, stats.Failed, ""
	has := func(r load.StatusRange) bool { return r.First <= s.Status && s.Status <= r.Last }
	lacks := func(ranges []load.StatusRange) bool { return !slices.ContainsFunc(ranges, has) }
	if len(c.statuses) == 0 && s.Status >= http.StatusBadRequest || slices.ContainsFunc(c.statuses, lacks) {
		return
	}
	for _, k := range c.headers {
		isWanted := func(value string) bool { return strings.Contains(value, k.Want) }
		if !slices.ContainsFunc(answer.Header.Values(k.Name), isWanted) {
			s.Cause = k.Failure()
			return
		}
	}
	s.Outcome = stats.OK
}

// judgeTime fails a request that was OK so far if it has taken too long.
func (c *checks) judgeTime(s *load.Sample) {
	if c.slowest > 0 && s.Outcome == stats.OK && s.End.Sub(s.Sent) > c.slowest {
		s.Outcome, s.Cause = stats.Failed, c.tooSlow
	}
}
