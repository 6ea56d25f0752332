package gotest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/control"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

func TestFailureFilesKeepTheirModel(t *testing.T) {
	for _, first := range []bool{false, true} {
		test := Test{firstModel: first}
		require.Equal(t, first, test.runOf(0, choice.Schedule{}).FirstModel)
		outcome := test.outcome(overlay.Result{Passed: true}, false)
		outcome.Failure = &explore.Failure{}
		require.Equal(t, first, hasFirstModel(explore.NewFile("a", "random", 1, outcome, nil)))
	}
}

func TestOldFilesGetTheKeysOfToday(t *testing.T) {
	const spec = "\nSummarizing 1 Failure:\n  \x1b[38;5;9m[FAIL] it counts\n  /m/x_test.go:25\n"
	race := control.Ended{Node: "a", Code: 66, Output: raceWarning + "\n  main.count()\n      /m/main.go:7\n"}.Record()
	for _, c := range []struct{ stored, output, want string }{
		{"the test fails", spec, "x_test.go:25"},
		{"node a ends", race, "data race at main.go:7"},
		{"node b ends", race, "node b ends"},
		{"y_test.go:3", spec, "y_test.go:3"},
		{"the test fails", "    x_test.go:9: wrong\n", "the test fails"},
	} {
		var file explore.File
		file.Failure.Key = c.stored
		test := Test{Package: Package{Folder: "/m", Module: "/m", library: "/go/src"}}
		file = test.rekey(file, overlay.Result{Output: []byte(c.output)})
		require.Equal(t, c.want, file.Failure.Key, "%+v", c)
	}
}
