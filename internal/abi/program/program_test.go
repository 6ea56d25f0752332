package program

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// In the text of a program, ";" separates goroutines and "," their calls. "Put.1" selects an argument, "100xPut"
// repeats a call, and "12@Acquire" makes the call in 12 goroutines.
func TestParseAndStringRoundTrip(t *testing.T) {
	for _, text := range []string{
		"Close", "Put.1,Len;Close", "before:TryPut.1,100xPut;Put.0.2,Len;Close;after:Len", "12@Acquire;after:Len",
		"before:x;2xx",
	} {
		p, err := Parse(text)
		require.NoError(t, err, text)
		require.Equal(t, text, p.String())
	}
}

func TestMistakesInProgramsAreNamed(t *testing.T) {
	for text, problem := range map[string]string{
		"":            `"" is not a call`,
		"Put.a":       `the choice "a" must be a number from 0 to 1000`,
		"Put(1)":      `"Put(1)" is not a call`,
		"5000@Put":    `"5000" must be a number from 1 to 1000`,
		"0xPut":       `"0" must be a number from 1 to 1000`,
		"A;B;C;D":     "more than 3 goroutines must make the same single call",
		"before:A,;B": `"" is not a call`,
	} {
		_, err := Parse(text)
		require.ErrorContains(t, err, problem, text)
	}
}

func textsOf(programs []Program) (texts []string) {
	for _, p := range programs {
		texts = append(texts, p.String())
	}
	return texts
}

func TestSimplerRemovesCallsMovesThemToBeforeOrSimplifiesArguments(t *testing.T) {
	p, err := Parse("before:Put.1;Put,Len;Close")
	require.NoError(t, err)
	require.Equal(t, []string{
		"before:Put.1;Len;Close", "before:Put.1;Put;Close", "before:Put.1;Put,Len", "Put,Len;Close",
		"before:Put.1,Put;Len;Close", "before:Put.1,Close;Put,Len", "before:Put;Put,Len;Close",
	}, textsOf(p.Simpler()))

	p, err = Parse("before:Put,Len,Get;Put;Close")
	require.NoError(t, err)
	require.Contains(t, textsOf(p.Simpler()), "before:Len;Put;Close", "two calls that may cancel out are removed")
}

func TestAProgramIsReducedToTheOneCallThatFails(t *testing.T) {
	for _, text := range []string{"before:Pay,Len;Len", "Len,Pay;Len", "Len;after:Pay", "Len;Len;after:Len,Pay"} {
		p, err := Parse(text)
		require.NoError(t, err)
		require.Equal(t, "Pay", p.Reduce(func(programs []string) string {
			if i := slices.IndexFunc(programs, func(p string) bool { return strings.Contains(p, "Pay") }); i >= 0 {
				return programs[i]
			}
			return ""
		}).String(), text)
	}
}

func TestOrdersKeepTheOrderOfEachGoroutinesCalls(t *testing.T) {
	p, err := Parse("A,B;C")
	require.NoError(t, err)
	require.Equal(t, [][]int{{0, 0, 1}, {0, 1, 0}, {1, 0, 0}}, p.Orders())
	p, err = Parse("20@A")
	require.NoError(t, err)
	require.Len(t, p.Orders(), 1)
}

func FuzzParse(f *testing.F) {
	need.AddSeeds(f, "before:TryPut.1,100xPut;Put.1.2,Len;Close;after:Len", "12@Acquire.0")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := Parse(text)
		if err != nil {
			return
		}
		again, err := Parse(p.String())
		require.NoError(t, err)
		require.Equal(t, p.String(), again.String())
	})
}
