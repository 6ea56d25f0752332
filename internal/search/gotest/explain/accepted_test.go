package explain

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/screen"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Runs that fail at the line of an accepted finding may have other messages. The report counts each message separately.
func TestAnAcceptedFindingCountsEachMessageByItself(t *testing.T) {
	report := func(messages ...string) string {
		f := Finding{Key: "a_test.go:9", Accepted: "known", Message: "sold:\n1 sales", Times: len(messages), Runs: 99}
		f.Failure = &explore.Failure{Key: f.Key, Message: f.Message}
		var tally MessageTally
		for _, m := range messages {
			tally.Add("sold:\n" + m + " sales")
		}
		f.Messages = tally.Messages(f, f.Message)
		_, body, _ := strings.Cut(screen.Text(f.Brief(100)), "\n")
		return body
	}
	require.Equal(t, "  a_test.go:9: sold: (accepted: known)\n", report("1", "1"))
	require.Equal(t, `  a_test.go:9 (accepted: known)
  the accepted message in 1 run: 1 sales
  another message in 2 runs: 3 sales
  another message in 1 run: 0 sales
  another message in 1 run: 4 sales
  not listed: the messages of 1 more run
`, report("1", "5", "4", "3", "3", "0"))
	require.Contains(t, report("3"), "the accepted message in 0 runs: 1 sales")

	var many []string
	for i := range 2 * maxTallied {
		many = append(many, fmt.Sprint(i+2))
	}
	require.Contains(t, report(many...), fmt.Sprintf("the messages of %d more runs", len(many)-3))
}

func TestAnExcerptShowsTheDifferenceOfLongMessages(t *testing.T) {
	long := strings.Repeat("ä", 300)
	require.Contains(t, excerpt(long+" 500 "+long, long+" 409 "+long, 60), " 500 ")
}
