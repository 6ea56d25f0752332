package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A gap is something that a run reports as not checked. Here the gaps are an Eventually that holds only after its time
// limit, and the final state of an Always that no Eventually of the same name follows.
func TestALateEventuallyAndAnAlwaysWithoutFinalCheckAreReported(t *testing.T) {
	var gaps []string
	original := sendGap
	defer func() { sendGap = original }()
	sendGap = func(what, _ string) { gaps = append(gaps, what) }
	holds := func() error { return nil }
	synctest.Test(t, func(t *testing.T) {
		c := &Cluster{t: t}
		c.Always("open", holds)
		c.Always("closed", holds)
		c.Eventually("late", time.Second, func() error { time.Sleep(2 * time.Second); return nil })
		c.Eventually("closed", time.Second, holds)
	})
	require.Equal(t, []string{
		`the time limit of "late", which has held only after it`, `"open" at the end of ` + t.Name(),
	}, gaps)
}
