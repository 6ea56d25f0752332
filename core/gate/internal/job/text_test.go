package job

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
)

func TestALongTextIsCutAtACharacter(t *testing.T) {
	require.Equal(t, "short", textfmt.Shorten("short", 5))
	require.Equal(t, "a...", textfmt.Shorten("abcdef", 4))
	require.Equal(t, "a...", textfmt.Shorten("aäöü", 5), "half of a character is left out")
}

// A manager may report texts of any length. What the gate passes on must fit in a message, or no client gets any later
// push.
func TestPushesFitInAMessageWhateverAManagerReports(t *testing.T) {
	b, long := runningJob(t, nil), strings.Repeat("x", 5<<20)
	closing, result := b.closeRequest(), b.result(protocol.EndFailed)
	closing.Reason, result.Error = long, long
	b.stepAndTick(Request{closing}, Request{result}) // handles each request, and then a tick
	require.Equal(t, protocol.JobFailed, b.state)
	require.Less(t, b.accounting.Pushes.Bytes(), 100<<10)
}

func TestLinesOfAStatusAreBounded(t *testing.T) {
	j := &Job{}
	for i := range 150 {
		j.noteDegraded(fmt.Sprint(i)) // adds a line to JobStatus.Degraded
	}
	require.Len(t, j.degraded, maxDegraded)
	require.Equal(t, "98", j.degraded[98])
	require.Equal(t, "and 51 more, which are not listed", j.degraded[99])
}
