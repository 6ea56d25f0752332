package evidence

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// bank is the source of a test file in which a failure has occurred.
const bank = `package bank

func (a *account[T]) add() {
	a.mu.Lock()
}

func TestAdd(t *testing.T) {
	hold("no money is lost")
	if a.n != 2 {
		t.Fatal("lost:  one")
	}
}

func other() {
	a.mu.Lock()
}
`

// stored is a sample of the entries in stored failure files. Later versions must still read them.
var stored = map[string]string{
	"failing line 1": `bank/a_test.go:10 TestAdd: t.Fatal("lost: one")`,
	"racing line 1":  "bank/a_test.go:4 account.add: a.mu.Lock()",
}

func moduleWith(t *testing.T, name, text string) string {
	t.Helper()
	module := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(module, "bank"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(module, "bank", name), []byte(text), 0o600))
	return module
}

func TestAFailureFileRecordsOnlyLinesOfItsModule(t *testing.T) {
	module := moduleWith(t, "a_test.go", bank)
	racing := func(file string, number int) settings.Line {
		return settings.Line{Role: settings.Racing, File: file, Number: number}
	}
	lines := Lines(explore.FileFailure{Key: "bank/a_test.go:10"}, module, "",
		racing("bank/a_test.go", 4), racing("bank/a_test.go", 4), racing("../a.go", 1), racing("b@v1.0.0/b.go", 1))
	require.Equal(t, stored, settings.Config{Lines: lines}.AddTo(nil))
	lines = Lines(explore.FileFailure{Key: "no money is lost", Invariant: true}, module, filepath.Join(module, "bank"))
	require.Equal(t, map[string]string{"failing line 1": `bank/a_test.go:8 TestAdd: hold("no money is lost")`},
		settings.Config{Lines: lines}.AddTo(nil))
}

func TestLinesAreFoundAfterAnEdit(t *testing.T) {
	lines := LinesOf(explore.File{Config: stored})
	for name, c := range map[string]struct{ file, old, new, want string }{
		"unchanged":        {"a_test.go", "", "", "bank/a_test.go:10 bank/a_test.go:4"},
		"moved":            {"b_test.go", "\n", "\n\n\n\n\n\n\n\n\n\n\n\n", "bank/b_test.go:21 bank/b_test.go:15"},
		"saved on Windows": {"a_test.go", "()\n", "()\r\n", "bank/a_test.go:10 bank/a_test.go:4"},
		"renamed test":     {"a_test.go", "TestAdd", "TestSum", "bank/a_test.go:10 bank/a_test.go:4"},
		"no check":         {"a_test.go", "t.Fatal", "t.Log", "- bank/a_test.go:4"},
		"no lock":          {"a_test.go", "a.mu.Lock()", "", "bank/a_test.go:10 -"},
	} {
		module := moduleWith(t, c.file, strings.Replace(bank, c.old, c.new, 1))
		var found []string
		for _, l := range lines {
			now, ok := Find(module, l)
			found = append(found, map[bool]string{true: now.String(), false: "-"}[ok])
		}
		require.Equal(t, c.want, strings.Join(found, " "), name)
	}
}

func TestAFileWithoutRecordedLinesUsesThePositionsInItsKey(t *testing.T) {
	const key = "a_test.go:7 called from b/a_test.go:70"
	require.Equal(t, []settings.Line{
		{Role: settings.Failing, File: "a_test.go", Number: 7},
		{Role: settings.Failing, File: "b/a_test.go", Number: 70},
	}, LinesOf(explore.File{Failure: explore.FileFailure{Key: key}}))
	require.Equal(t, "c_test.go:9 called from b/a_test.go:70",
		MoveKey(key, map[string]string{"a_test.go:7": "c_test.go:9"}))
}
