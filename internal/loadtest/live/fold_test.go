package live

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

func TestFoldBreaksLinesBetweenCellsOrWords(t *testing.T) {
	url := "http://127.0.0.1:8080/" + strings.Repeat("a", 40)
	for text, want := range map[string]string{
		"short\n\nlines\n": "short\n\nlines\n",
		"  buy  COMPLETED  76  36  0.98ms  300ms  36 x status 503\n": "  buy  COMPLETED  76  36  0.98ms  300ms\n" +
			"      36 x status 503\n",
		"  closed model  5 users for 2s, each pauses 100ms; a slow target": "  closed model  5 users for 2s, each " +
			"pauses 100ms;\n      a slow target",
		"no response from " + url + " yet\n": "no response from\n    " + url + "\n    yet\n",
	} {
		require.Equal(t, want, Fold(text, 50))
		require.Equal(t, text, Fold(text, 0))
	}
}

func TestFoldKeepsEveryWordAndFitsTheTerminal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`( {1,9}[a-zé漢]{1,12}\n?){0,40}`).Draw(t, "text")
		width := rapid.IntRange(minWidth, 100).Draw(t, "width")
		folded := Fold(text, width)
		require.Equal(t, strings.Fields(text), strings.Fields(folded))
		for line := range strings.SplitSeq(folded, "\n") {
			require.LessOrEqual(t, displayWidth(line), width, folded)
		}
	})
}
