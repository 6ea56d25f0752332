package run

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestACrashOfTheSimulatorIsNoFailure(t *testing.T) {
	need.Compiler(t)
	p := buildModule(t, "verdicts")
	for _, test := range []string{"TestCrashesTheClock", "TestCrashesTheNetwork"} {
		r, err := Test{Package: p, Name: test}.Run(t.Context(), Options{})
		require.ErrorContains(t, err, "internal error of windtunnel", "%s", r.Output)
		require.Nil(t, r.Failure, test)
	}
	for _, test := range []string{"TestNilMutex", "TestNilValue", "TestNilMap", "TestNilCounter"} {
		r, err := Test{Package: p, Name: test}.Run(t.Context(), Options{})
		require.NoError(t, err)
		require.Contains(t, r.Failure.Key, "panic at crashes_test.go")
	}
}
