package typetest

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/search/gotest/plaintest"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// The generator reads the source and the comments of the types in testdata/evidence to decide which methods a test
// calls, and how. A name such as Pump_2 is the second test of a type.
func TestSourceCodeDecidesWhatGeneratedTestsCall(t *testing.T) {
	p, tests := generateAndCheck(t, "./evidence", map[string][]string{
		"Library": {"Library).SetPaused", "Library).Sort"},
		"Desk": {
			`NewDesk(new(stub1ForTestTypes_Desk), func() net.Listener {`, "first = new(stub2ForTestTypes_Desk)",
			"Read([]byte) (int, error) { return 0, io.EOF }", "return evidence.Ticket{}",
			"ops.Last((*evidence.Desk).Close), ops.Last((*evidence.Desk).Close)",
		},
		"Pump":   {"go value.Run()"},
		"Booth":  {"WithTicket (setup)"},
		"Valve":  {"ops.Last((*Valve).Open)"},
		"Pump_2": {"ops.First((*Pump).RunInBackground)"},
	})
	for name, absent := range map[string]string{
		"Library_2": "SetPaused|Sort", "Pump": "RunInBackground", "Pump_2": `value\.Run`,
		"Refresher_2": `\.Refresh\b|AnyResult`, "Booth": "AnyResult",
	} {
		require.NotEmpty(t, tests[name].Source, name)
		require.NotRegexp(t, absent, string(tests[name].Source), name)
	}
	require.False(t, tests["Refresher"].ComparesResults)

	// Doubt returns why a race may be a misuse of the type. Such a race is only a note, and no failure. The reason
	// Setter means that a method may be meant for setup only, and Restricted that its comment forbids some calls. In
	// the text of a race, ";" separates the calls of different goroutines.
	library := tests["Library"]
	require.Empty(t, p.Doubt(library, race(t, "Lend;Total")))
	require.Contains(t, string(library.Source), "Library).CountLocked")
	require.Empty(t, p.Doubt(library, race(t, "Lend;CountLocked")), "the suffix Locked alone raises no doubt")
	require.Equal(t, []string{"ReturnLocked (its caller locks)"}, library.LeftOut)
	require.Equal(t, account.Setter, p.Doubt(library, race(t, "Lend;SetPaused")))
	require.Equal(t, account.Restricted, p.Doubt(library, race(t, "Lend;Sort")))
	require.Equal(t, account.Restricted, p.Doubt(p.Stored(library.Name, library.Source), race(t, "Lend;Sort")))
	// The generator marks what a user should review with EDIT comments. A stored test without them stands for a test
	// that was generated before the type documented the restriction.
	earlier := bytes.ReplaceAll(library.Source, []byte("EDIT"), nil)
	require.Empty(t, p.Doubt(p.Stored(library.Name, earlier), race(t, "Lend;Sort")), "a later comment is ignored")
}

func TestMissingValuesAreNamedAndMarked(t *testing.T) {
	p, tests := generateAndCheck(t, "./evidence", nil)
	require.Equal(t, []string{"Inspect (no value of reflect.Type)"}, tests["Desk"].LeftOut)
	require.ErrorContains(t, tests["Scanner"].Problem, "NewScanner needs a value of reflect.Type")
	for _, name := range []string{"Desk", "Scanner"} {
		draft, err := p.draft(name)
		require.NoError(t, err)
		require.Contains(t, string(draft.Source), "nil /* EDIT: a value of reflect.Type */")
	}
}

// A plain test reproduces a finding without ops.Check. Its stubs need other names than the stubs of the generated test.
func TestAPlainTestHasStubsOfItsOwn(t *testing.T) {
	p, tests := generateAndCheck(t, "./evidence", nil)
	source := tests["Desk"].Source
	head, _, _ := bytes.Cut(source, []byte("ops.Check"))
	line := 1 + bytes.Count(head, []byte("\n"))
	plain, err := p.WritePlain(source, plaintest.Finding{
		Finding:       program.Finding{Kind: program.Race, Test: "TestTypes_Desk", Program: "Close;Close_2"},
		Specification: program.Specification{Line: line, Operations: []string{"Approve", "Close", "Close_2"}},
	})
	require.NoError(t, err)
	_, err = p.Check(plain.Text)
	require.NoError(t, err, "%s", plain.Text)
	require.NotRegexp(t, `stub1ForTestTypes_Desk\b`, string(plain.Text), "the generated test is in the same build")
}
