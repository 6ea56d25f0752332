package search

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestProgressIsLoggedEvery30SecondsUntilItIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var printed strings.Builder
		progress := &shrinkProgress{failures: 2}
		progress.beginNext()
		progress.update(explore.Progress{Choices: 7})
		stop := (&env{Config: Config{Err: &printed}}).logProgress(progress.String)
		time.Sleep(45 * time.Second)
		progress.beginNext()
		time.Sleep(30 * time.Second)
		stop()
		time.Sleep(time.Hour)
		require.Equal(t, "30s: shrinking failure 1 of 2; choices left: 7\n1m0s: shrinking failure 2 of 2\n",
			printed.String())
	})
}
