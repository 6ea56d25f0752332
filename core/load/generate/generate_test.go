package generate_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load/generate"
)

var moment = time.Date(2026, 2, 28, 23, 30, 0, 250e6, time.FixedZone("", 3600))

// value evaluates the expression text, as the first generated value of the iteration with this number.
func value(t *testing.T, number uint64, text string) string {
	e, known, err := generate.Parse(text)
	require.NoError(t, err, text)
	require.True(t, known, text)
	it := generate.NewSource("job", "workflow").Iteration(number)
	made := it.Value(e, moment)
	require.Equal(t, e.IsNumber, json.Valid([]byte(made)) && !strings.HasPrefix(made, `"`), "%s: %s", text, made)
	return made
}

func TestTimesHaveOffsetsAndForms(t *testing.T) {
	for text, want := range map[string]string{
		"now": "1772317800", "now.ms": "1772317800250", "now+1h": "1772321400", "NOW - 90 s": "1772317710",
		"now.iso": "2026-02-28T22:30:00.250Z", "now.iso+1d2h": "2026-03-02T00:30:00.250Z",
		"now+1d.iso": "2026-03-01T22:30:00.250Z", "now.date-4w": "2026-01-31",
		"now.iso+1.5h": "2026-03-01T00:00:00.250Z",
	} {
		require.Equal(t, want, value(t, 0, text), text)
	}
}

func TestValuesDifferByIterationAndAreTheSameInEachRun(t *testing.T) {
	form := regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	seen := map[string]bool{}
	for i := range uint64(1000) {
		for _, text := range []string{"uuid", "uuid()", "random.string(12)", "counter"} {
			made := value(t, i, text)
			require.Equal(t, made, value(t, i, text))
			require.False(t, seen[made], "%s: %s", text, made)
			seen[made] = true
			if strings.HasPrefix(text, "uuid") {
				require.Regexp(t, form, made)
			}
		}
		require.Equal(t, fmt.Sprint(i+1), value(t, i, "counter"))
	}
}

func TestChoicesAreUniform(t *testing.T) {
	counts := map[string]int{}
	for i := range uint64(6000) {
		counts[value(t, i, "random.int(-1, 1)")]++
		counts[value(t, i, "random.choice(red, dark blue,)")]++
	}
	require.Len(t, counts, 6)
	for made, n := range counts {
		require.InDelta(t, 2000, n, 200, made)
	}
	require.Len(t, value(t, 1, "random.string(100)"), 100)
	require.Contains(t, []string{"1.5", "2"}, value(t, 1, "random.choice(1.5,2)"), "numbers")
	value(t, 1, "random.int(-9223372036854775808,9223372036854775807)")
}

func TestUUIDIsFixedInAnIterationButEachUUIDCallIsNew(t *testing.T) {
	it := generate.NewSource("").Iteration(3)
	same, _, _ := generate.Parse("uuid")
	other, _, _ := generate.Parse("uuid()")
	first := it.Value(same, moment)
	require.NotEqual(t, it.Value(other, moment), it.Value(other, moment))
	require.Equal(t, first, it.Value(same, moment))
}

// A misspelled generator gets an error with a hint. Text that is no generator at all, such as a variable, is not known
// and gets no error.
func TestTyposAreExplainedAndForeignExpressionsAreIgnored(t *testing.T) {
	for text, want := range map[string]string{
		"random.int": "like random.int(1,100)", "random.int(5,1)": "like random.int(1,100)",
		"random.int(1;5)": "like random.int(1,100)", "random.uuid": "there are uuid, counter",
		"radnom.int(1,5)": "there are uuid", "cuonter": "there are uuid", "now+1": "like now+1h30m",
		"now.utc": "now.iso or now.date", "random.string(0)": "like random.string(8)", "uuid(4)": "must be uuid",
		"random.choice()": "what to choose from", "now+99999d": "at most 36500d",
	} {
		_, known, err := generate.Parse(text)
		require.True(t, known, text)
		require.ErrorContains(t, err, want, text)
	}
	for _, text := range []string{
		"token", "login.token", "i", "f(x)", "a.map(x => x + 1)", "id + 1", "user name", "nowhere", "now()", "",
		"counters(1)", "int(5)",
	} {
		_, known, err := generate.Parse(text)
		require.False(t, known, text)
		require.NoError(t, err, text)
	}
}

func TestFractionsAreUniformFromZeroToBelowOne(t *testing.T) {
	random := generate.NewSource("seed").Iteration(0)
	var tenths [10]int
	for range 5000 {
		f := random.Fraction()
		require.True(t, 0 <= f && f < 1, f)
		tenths[int(f*10)]++
	}
	for i, n := range tenths {
		require.InDelta(t, 500, n, 100, "tenth %d", i)
	}
}
