//go:build unix

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// refundTest is lateTest with its bug fixed, and with a new bug that needs another delay.
var refundTest = strings.NewReplacer(
	"started <- true; sold.Store(true)", "sold.Store(true); started <- true", "\t}\n}\n", "\t}\n\trefund(t)\n}\n",
).Replace(lateTest) + `
func refund(t *testing.T) {
	var paid atomic.Bool
	asked := make(chan bool, 1)
	go func() { asked <- true; paid.Store(true) }()
	<-asked
	if !paid.Load() {
		t.Fatal("no refund")
	}
}
`

func TestAReplayFailsWithTheOtherFailureOfASimilarScheduleUntilThatIsAccepted(t *testing.T) {
	need.Nightly(t)
	r := newRepository(t)
	requireExit := func(want int, command string) string {
		t.Helper()
		code, out := r.run(strings.Fields(command)...)
		require.Equal(t, want, code, out)
		return out
	}
	const search = "test --seed=1 --seeds=60 --for=1h --no-plain"
	r.commit("sell", "go.mod", "module example.com/shop\n\ngo 1.27\n", "a_test.go", lateTest)
	requireExit(exitcode.Failed, search)
	files, err := filepath.Glob("testdata/failures/*.json")
	require.NoError(t, err)
	require.Len(t, files, 1)

	r.commit("refund", "a_test.go", refundTest)
	replays := []string{"replay " + files[0], "test --replay " + files[0]}
	for _, replay := range replays {
		require.Regexp(t, `(?s)in \d+ of \d+ similar schedules.*no refund`, requireExit(exitcode.Failed, replay))
	}
	requireExit(exitcode.Failed, search)
	requireExit(exitcode.OK, "accept --all --reason=known")
	for _, replay := range replays {
		code, out := r.run(strings.Fields(replay)...)
		require.NotEqual(t, exitcode.Failed, code, out)
		require.Contains(t, out, "similar schedules")
	}
}
