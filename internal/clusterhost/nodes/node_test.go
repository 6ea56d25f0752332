package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/overlay"
)

func TestAProcessIsGivenOnlyItsOwnDelays(t *testing.T) {
	all := []overlay.Delay{{Goroutine: 0x01000007}, {Goroutine: 0xff000001}, {Goroutine: 0x01ffffff, Point: 2}}
	require.Equal(t, []overlay.Delay{all[0], all[2]}, tagged(all, 1))
	require.Equal(t, []overlay.Delay{all[1]}, tagged(all, maxTag))
	require.Empty(t, tagged(all, 2))
}

func TestCrashesAreToldFromExits(t *testing.T) {
	const stack = "\n\ngoroutine 7 [running]:\nmain.main()\n"
	for name, c := range map[string]struct {
		code   int
		output string
		want   bool
	}{
		"panic":                 {2, "ready\npanic: assignment to entry in nil map" + stack, true},
		"fatal error":           {2, "fatal error: concurrent map writes" + stack, true},
		"data race, then exit":  {0, "==================\nWARNING: DATA RACE\nRead at 0x1\n", true},
		"wrong flag":            {2, "flag provided but not defined: -panic: \n", false},
		"recovered, then exit":  {1, "panic: bad request" + stack, false},
		"recovered by net/http": {2, "http: panic serving 10.0.0.1: oops" + stack, false},
		"SIGQUIT of the test":   {2, "SIGQUIT: quit" + stack, false},
	} {
		require.Equal(t, c.want, crashed(c.code, []byte(c.output)), name)
	}
}
