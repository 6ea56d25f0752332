package ops

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// A program is a generated set of concurrent calls. The setting Beside names pairs of operations that are to run
// concurrently, and a program's field Beside has the calls of each goroutine. A program calls a Once operation at most
// once, and a First operation only before its goroutines start.
func TestBesideAimsHalfOfTheProgramsAtItsPairs(t *testing.T) {
	checkerWith := func(s Setting) *checker {
		return newChecker(t, func() *sync.Map { return &sync.Map{} },
			[]any{(*sync.Map).Load, (*sync.Map).Store, Once((*sync.Map).Clear), First((*sync.Map).Swap), s})
	}
	c, aimed := checkerWith(Beside("Clear", "Load")), map[string]int{}
	require.NoError(t, c.validate("", 0))
	for i := range uint64(200) {
		p := c.generate(1, i)
		require.LessOrEqual(t, strings.Count(p.String(), "Clear"), 1, p)
		if len(p.Beside) == 2 {
			aimed[p.Beside[0][0].Operation+";"+p.Beside[1][0].Operation]++
		}
	}
	require.InDelta(t, 55, aimed["Clear;Load"], 20)
	require.InDelta(t, 55, aimed["Load;Clear"], 20)
	for _, other := range []string{"Missing", "Swap", "Clear"} {
		require.ErrorContains(t, checkerWith(Beside("Clear", other)).validate("", 0), other)
	}
}

// A Finally operation, such as Close, is called at the end of each program that has not called it before.
func TestEveryProgramCallsAFinallyOperationOnce(t *testing.T) {
	c := newChecker(t, func() *sync.Map { return &sync.Map{} },
		[]any{(*sync.Map).Load, (*sync.Map).Store, Finally((*sync.Map).Clear), Beside("Store", "Load")})
	require.NoError(t, c.validate("", 0))
	for i := range uint64(200) {
		text := c.generate(1, i).String()
		require.Equal(t, 1, strings.Count(text, "Clear"), text)
	}
}

func TestWithBesideHalfOfTheProgramsShareTheirFirstArgument(t *testing.T) {
	c := newChecker(t, func() *sync.Map { return &sync.Map{} }, []any{(*sync.Map).Load, Beside("Load", "Load")})
	require.NoError(t, c.validate("", 0))
	agreeing := 0
	for i := range uint64(200) {
		// A dot precedes the index of an argument's value, unless all indexes of the call are 0.
		if !strings.Contains(c.generate(1, i).String(), ".") {
			agreeing++
		}
	}
	require.InDelta(t, 100, agreeing, 30)
}
