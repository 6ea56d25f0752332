package evidence

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

// An anchor identifies a source line so that it can be found after an edit. Here it is the second of two equal lines.
func TestAnchorIsNotMistakenForAnEqualLine(t *testing.T) {
	moduleWith := func(file, text string) string {
		folder := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(folder, file), []byte("package a\n"+text), 0o600))
		return folder
	}
	const twice = "func f() {\nlock()\nlock()\n}\n"
	second := AnchorAt(moduleWith("a.go", twice), "a.go", 4)
	for name, c := range map[string]struct {
		module string
		want   [settings.Scopes]string // the span of the line, then of its function; "" if not found
	}{
		"moved":           {moduleWith("a.go", "\n"+twice), [...]string{"a.go:5 a.go:5", "a.go:3 a.go:6"}},
		"in another file": {moduleWith("b.go", twice), [...]string{"b.go:4 b.go:4", "b.go:2 b.go:5"}},
		"one is removed":  {moduleWith("a.go", "func f() {\nlock()\n}\n"), [...]string{"", "a.go:2 a.go:4"}},
		"no function":     {moduleWith("a.go", ""), [...]string{"", ""}},
	} {
		var got [settings.Scopes]string
		for scope := range settings.Scopes {
			if first, last, ok := Span(c.module, second, scope); ok {
				got[scope] = first.String() + " " + last.String()
			}
		}
		require.Equal(t, c.want, got, name)
	}
}
