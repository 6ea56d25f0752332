package load

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/stats"
)

func TestChecksThatNoResponseCanMeetAreRefused(t *testing.T) {
	long := strings.Repeat("x", MaxCheck+1)
	const status = ": want a status, or several, like 200, 2xx or 200-299"
	for want, k := range map[string]Check{
		"":                                  {Kind: CheckStatus, Want: "200, 3XX,400 - 404"},
		`checks.status: "20"` + status:      {Want: "20"},
		`checks.status: ""` + status:        {},
		`checks.status: "300-200"` + status: {Want: "300-200"},
		`checks.body: "": want a text`:      {Kind: CheckBody},
		`checks.matches: "(": want a regular expression, as Go's package regexp has them`: {
			Kind: CheckMatches, Want: "(",
		},
		`checks.json: "user": want a place in the body, like /user/name`: {Kind: CheckJSON, Name: "user"},
		`checks.headers: "a b": want a header name`:                      {Kind: CheckHeader, Name: "a b"},
		`checks.time: "0s": want 1ms to 10m`:                             {Kind: CheckTime, Want: "0s"},
		`checks.time: "soon": want 1ms to 10m`:                           {Kind: CheckTime, Want: "soon"},
		`checks: kind 99: want a check that this version knows`:          {Kind: 99},
		`checks.body: 1025: want at most 1024 bytes`:                     {Kind: CheckBody, Want: long},
	} {
		err := Target{Checks: []Check{k}}.validateChecks()
		if want == "" {
			require.NoError(t, err)
			continue
		}
		require.EqualError(t, err, want)
	}
	require.Error(t, Target{Checks: make([]Check, MaxChecks+1)}.validateChecks())
	twice := Check{Kind: CheckBody, Want: "a"}
	err := Target{Checks: []Check{twice, twice}}.validateChecks()
	require.EqualError(t, err, `checks.body: "a": want each check once`)
}

// Each check has its own failure text, which is short enough for results to show it in full.
func TestTheFailureTextOfACheckIsShortAndDistinct(t *testing.T) {
	long := strings.Repeat("\"\x01ä", 300)
	for kind := CheckStatus; kind <= CheckTime; kind++ {
		for _, want := range []string{"", "200", long} {
			if kind == CheckTime && want == long {
				continue // the check is invalid
			}
			text := Check{Kind: kind, Name: long, Want: want}.Failure()
			require.LessOrEqual(t, len(text), stats.MaxCauseName, text)
			require.NotContains(t, text, "\x01")
		}
	}
	a, b := Check{Kind: CheckBody, Want: long + "a"}, Check{Kind: CheckBody, Want: long + "b"}
	require.NotEqual(t, a.Failure(), b.Failure())
	require.Equal(t, `check: the body has no /user/name with "Ann"`,
		Check{Kind: CheckJSON, Name: "/user/name", Want: "Ann"}.Failure())
	require.Equal(t, "check: the answer has no X-Id", Check{Kind: CheckHeader, Name: "X-Id"}.Failure())
}

func TestStatusesAreNumbersRangesAndClasses(t *testing.T) {
	for text, want := range map[string][]StatusRange{
		"200":            {{200, 200}},
		"200 - 204":      {{200, 204}},
		"2XX, 404,5xx":   {{200, 299}, {404, 404}, {500, 599}},
		"":               nil,
		"200,":           nil,
		"204-200":        nil,
		"600":            nil,
		"2xx-3xx":        nil,
		"200, not found": nil,
	} {
		got, err := Check{Kind: CheckStatus, Want: text}.Statuses()
		require.Equal(t, want, got, text)
		require.Equal(t, want == nil, err != nil, "%q: %v", text, err)
	}
}
