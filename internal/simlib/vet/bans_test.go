package vet

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryBanHasACause(t *testing.T) {
	for _, b := range slices.Concat(bannedSymbols(), bannedImports()) {
		finding := Finding{violation: b.usedAs(b.symbol)}
		if !slices.Contains([]string{"runtime.Goexit", "runtime.ReadMemStats"}, b.symbol) {
			require.NotEmpty(t, finding.Cause(), b.symbol)
		}
	}
}

func TestFindingsNameWhatTheyAreAbout(t *testing.T) {
	b, _ := importBan("crypto/rand")
	for _, c := range []struct {
		violation  violation
		what, name string
		imported   bool
	}{
		{b.importedAs("crypto/rand"), "crypto/rand", "rand", true},
		{variableViolation("seen", "a field", reasonShared), "package variable seen", "seen", false},
		{goStatement(), "go statement", "", false},
	} {
		finding := Finding{violation: c.violation}
		name, imported := finding.Declared()
		require.Equal(t, c.what, finding.What())
		require.Equal(t, c.name, name)
		require.Equal(t, c.imported, imported)
	}
}

// The test data in testdata/src/planted must deliberately violate every ban, because a typing mistake in a symbol would
// ban nothing.
func TestEveryBanIsPlanted(t *testing.T) {
	planted, err := os.ReadFile(filepath.FromSlash("../../../sim/simvet/testdata/src/planted/symbols.go"))
	require.NoError(t, err)
	for _, b := range bannedSymbols() {
		if strings.HasPrefix(b.symbol, "log/slog.") || strings.HasSuffix(b.symbol, ".*") ||
			slices.Contains(libraryBans(), b) {
			continue // one example stands for all such symbols, and the test data imports no third-party library
		}
		symbol := strings.NewReplacer("(", `\(`, ")", `\)`, "*", `\*`).Replace(b.symbol)
		symbol = strings.TrimPrefix(symbol, "google.golang.org/protobuf/")
		require.Contains(t, string(planted), "want `"+symbol, "plant %s in testdata/src/planted", b.symbol)
	}
}
