package screen

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// terminal returns the two streams of a terminal with 60 columns, and what it receives.
func terminal() (out, err io.Writer, received *strings.Builder) {
	received = &strings.Builder{}
	out, err = Open(received, received, strings.NewReplacer("\x1b", "?").Replace)
	for _, w := range []io.Writer{out, err} {
		w.(*stream).columns = func() int { return 60 }
	}
	return out, err, received
}

func TestTheNextOutputOfEitherStreamReplacesTheStatus(t *testing.T) {
	out, err, received := terminal()
	Status(err, "1 run")
	Status(err, "2\nruns "+strings.Repeat("x", 60))
	fmt.Fprintln(out, "done")
	Status(err, "")
	require.Equal(t, "1 run\r\x1b[K2 runs "+strings.Repeat("x", 51)+"…\r\x1b[Kdone\n", received.String())
}

func TestOnlyATerminalHasColourUnlessNoColorIsSet(t *testing.T) {
	for value, want := range map[string]string{"": "\x1b[1;31mlost ?[2J\x1b[m\n", "1": "lost ?[2J\n"} {
		t.Setenv("NO_COLOR", value)
		out, _, received := terminal()
		Print(out, Line{"lost \x1b[2J", Failure})
		require.Equal(t, want, received.String())
	}
	var file strings.Builder
	out, err := Open(&file, &file, strings.Clone)
	long := strings.Repeat("word ", 40) + "\n"
	Status(err, "1 run")
	Print(out, Line{"lost", Failure})
	fmt.Fprint(out, long)
	require.Equal(t, "lost\n"+long, file.String())
}

func TestATerminalFoldsLinesButNoCommands(t *testing.T) {
	out, _, received := terminal()
	words := strings.Repeat("word ", 11)
	fmt.Fprintf(out, "  %sand more\nreplay: windtunnel %[1]s\n", words)
	require.Equal(t, "  "+words+"and\n      more\nreplay: windtunnel "+words+"\n", received.String())
}

func TestFoldSplitsOnlyWordsThatAreTooLong(t *testing.T) {
	require.Equal(t, []string{"a " + strings.Repeat("ü", 58), "    üü end"},
		Fold("a "+strings.Repeat("ü", 60)+" end", 60))
}

func TestFoldKeepsTheLastCellOfATableTogether(t *testing.T) {
	statement := strings.Repeat("x", 50)
	require.Equal(t, []string{statement, "    waits 20ms: UPDATE 1"}, Fold(statement+"  waits 20ms: UPDATE 1", 60))
}
