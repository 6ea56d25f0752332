package ops

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBesideAimsHalfOfTheProgramsAtItsPairs(t *testing.T) {
	checkerWith := func(s Setting) *checker {
		return newChecker(t, func() *sync.Map { return &sync.Map{} },
			[]any{(*sync.Map).Load, (*sync.Map).Store, Once((*sync.Map).Clear), First((*sync.Map).Swap), s})
	}
	c, aimed := checkerWith(Beside("Clear", "Load")), 0
	require.NoError(t, c.validate("", 0))
	for i := range uint64(200) {
		text := c.generate(1, i).String()
		require.LessOrEqual(t, strings.Count(text, "Clear"), 1, text)
		if strings.Contains(text, "Clear;Load") {
			aimed++
		}
	}
	require.InDelta(t, 110, aimed, 30)
	for _, other := range []string{"Missing", "Swap", "Clear"} {
		require.ErrorContains(t, checkerWith(Beside("Clear", other)).validate("", 0), other)
	}
}

func TestEveryProgramCallsAFinallyOperationOnce(t *testing.T) {
	c := newChecker(t, func() *sync.Map { return &sync.Map{} },
		[]any{(*sync.Map).Load, (*sync.Map).Store, Finally((*sync.Map).Clear), Beside("Store", "Load")})
	require.NoError(t, c.validate("", 0))
	for i := range uint64(200) {
		text := c.generate(1, i).String()
		require.Equal(t, 1, strings.Count(text, "Clear"), text)
	}
}

func TestWithBesideHalfOfTheProgramsHaveOneKey(t *testing.T) {
	c := newChecker(t, func() *sync.Map { return &sync.Map{} }, []any{(*sync.Map).Load, Beside("Load", "Load")})
	require.NoError(t, c.validate("", 0))
	agreeing := 0
	for i := range uint64(200) {
		if !strings.Contains(c.generate(1, i).String(), ".") {
			agreeing++
		}
	}
	require.InDelta(t, 100, agreeing, 30)
}
