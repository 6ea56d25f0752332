package simtest

import (
	"bufio"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestSlowRunIsAnnouncedWhileItRuns(t *testing.T) {
	reader, writer := io.Pipe()
	waitsForTheNotice := func(choice.Chooser, bool) explore.Outcome {
		line, err := bufio.NewReader(reader).ReadString('\n')
		require.NoError(t, err)
		require.Contains(t, line, "a run of polls has not ended after 1ms. If its tasks poll each other for ever")
		return explore.Outcome{Steps: 7}
	}
	scenario := announceSlow(explore.Scenario{Name: "polls", Body: waitsForTheNotice}, time.Millisecond, writer)
	require.Equal(t, uint64(7), scenario.Body(nil, false).Steps)
}
