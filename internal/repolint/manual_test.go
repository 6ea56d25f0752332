package repolint

import (
	"os"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// maxManualWords is the budget of all pages for users and contributors, generated ones included.
const maxManualWords = 45_000

func TestTheManualIsWithinItsBudget(t *testing.T) {
	words := 0
	for _, name := range files() {
		if path.Ext(name) != ".md" || strings.Contains("/"+name, "/testdata/") {
			continue
		}
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		words += len(strings.Fields(string(text)))
	}
	require.LessOrEqual(t, words, maxManualWords, "words: shorten a page before you lengthen another")
}
