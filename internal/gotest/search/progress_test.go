package search

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestShrinkingShowsItsProgressUntilItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var printed strings.Builder
		update, stop := (&env{Config: Config{Err: &printed}}).sayShrinking(300_000)
		time.Sleep(15 * time.Second)
		update(explore.Progress{Choices: 7})
		time.Sleep(10 * time.Second)
		stop()
		time.Sleep(time.Minute)
		require.Equal(t, "10s: shrinking; choices left: 300000\n20s: shrinking; choices left: 7\n", printed.String())
	})
}
