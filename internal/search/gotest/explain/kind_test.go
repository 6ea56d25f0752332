package explain

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/explore"
)

func TestKindsThatAreBugsOfTheProgramSortFirst(t *testing.T) {
	// late has the choices of a run in which a goroutine is delayed for some virtual time.
	late := explore.Choices{"stall g1 7": int(overlay.MinStall), "seed program 0": 2}
	for _, c := range []struct {
		key     string
		choices explore.Choices
		want    Kind
	}{
		{"panic at queue/queue.go:12", late, Crash},
		{"fatal error at queue/queue.go:12", nil, Crash},
		{"data race at queue/queue.go:12", nil, Race},
		{"data race at queue/queue.go:12", explore.Choices{"stall g1 7": int(overlay.MaxLongStall)}, Race},
		{"deadlock at queue/x_test.go:50", nil, Deadlock},
		{"goroutines are left in TestPool", late, Leak},
		{"queue/x_test.go:14", explore.Choices{"stall g1 7": int(overlay.Yield), "seed program 0": 2}, WrongResult},
		{"panic at queue/x_test.go:14", nil, TestCrash},
		{"panic at queue/x_test.go:14", late, Timing},
		{"data race at queue/x_test.go:14", late, TestRace},
		{"queue/x_test.go:14", late, Timing},
		{"leaky/x_test.go:14", nil, WrongResult},
		{"panics/x_test.go:14", nil, WrongResult},
	} {
		cause := verdict.CauseOf(explore.File{Failure: explore.FileFailure{Key: c.key}})
		require.Equal(t, c.want, KindOf(cause, c.choices), c.key)
	}
	require.Equal(t, NoEnd, KindOf(&explore.Failure{Key: "the test does not end", Blocked: true}, nil))
	require.True(t, Crash < Race && Race < Deadlock && Deadlock < NoEnd && NoEnd < TestRace && TestRace < TestCrash &&
		TestCrash < WrongResult && WrongResult < Timing)
}

func TestARaceWithoutATimeoutDoesNotDependOnTiming(t *testing.T) {
	for noTimeout, want := range map[bool]Kind{true: WrongResult, false: Timing} {
		f := Finding{Kind: Timing}
		f.Describe(narrative.Narrative{NoTimeout: noTimeout, Failure: &explore.Failure{Key: "x_test.go:14"}})
		require.Equal(t, want, f.Kind)
	}
}
