package lines

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/frames"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestSourceThatHasChangedIsNotQuoted(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.go")
	require.NoError(t, os.WriteFile(file, []byte("\tadded()\n\tmu.Lock()\n"), 0o600))
	for number, want := range []string{"", "", "mu.Lock()", "", ""} {
		require.Equal(t, want, sourceOf(frames.Line{File: file, Number: number, Callee: "Lock"}), number)
	}
}

func TestTheLastDelayOfTheFailedTaskIsListedFirst(t *testing.T) {
	of := func(lane string, step uint64) delay { return delay{Choice: trace.Choice{Lane: lane, Step: step}} }
	all := []delay{of("w/report", 1), of("g/job", 2), of("g/job", 3), of("m/loop", 4)}
	require.Equal(t, []delay{all[2], all[1], all[3], all[0]}, nearestFirst(all, &explore.Failure{Who: "g/job"}))
}
