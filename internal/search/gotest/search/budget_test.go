package search

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// In the search of a web service, Config.For also covers the planning of the tests (from build.Began on) and the
// shrinking of failures for their reports. Planning is charged for at most half of it, and reports keep at least a
// fifth.
func TestPlanningAndReportingCountAgainstTheTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		e := New(t.Context(), Config{For: 80 * time.Second, Shrink: 20 * time.Second, Out: &out})
		require.Zero(t, e.scheduler.planningCharge())
		e.build.Began = time.Now()
		time.Sleep(30 * time.Second)
		require.Equal(t, 30*time.Second, e.scheduler.planningCharge())
		require.Equal(t, 50*time.Second, e.reducer.timeForReports())
		require.Empty(t, out.String())

		time.Sleep(40 * time.Second)
		require.Equal(t, 40*time.Second, e.scheduler.planningCharge())
		require.Equal(t, 16*time.Second, e.reducer.timeForReports())
		require.Contains(t, out.String(), "may be exceeded by 30s")
	})
}
