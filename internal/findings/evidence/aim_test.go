package evidence

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/explore"
)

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
		want   [Scopes]string
	}{
		"moved":           {moduleWith("a.go", "\n"+twice), [...]string{"a.go:5 a.go:5", "a.go:3 a.go:6"}},
		"in another file": {moduleWith("b.go", twice), [...]string{"b.go:4 b.go:4", "b.go:2 b.go:5"}},
		"one is removed":  {moduleWith("a.go", "func f() {\nlock()\n}\n"), [...]string{"", "a.go:2 a.go:4"}},
		"no function":     {moduleWith("a.go", ""), [...]string{"", ""}},
	} {
		var got [Scopes]string
		for scope := range Scopes {
			if first, last, ok := second.Span(c.module, scope); ok {
				got[scope] = first.String() + " " + last.String()
			}
		}
		require.Equal(t, c.want, got, name)
	}
}

// Failure files have these settings, so they must stay readable.
func TestFirstVersionOfAProvocation(t *testing.T) {
	file := explore.File{Config: map[string]string{
		"aimed v1 delay 1":           "kind 3, rank false, 2 points at its lines, 9 in their functions",
		"aimed v1 delay 1 line 1":    "1/1 example.com/pool@v1.0.0/pool.go:31 : ",
		"aimed v1 delay 1 line 2":    "2/3 cart/cart.go:12 Cart.Add: c.pool.Get()",
		"aimed v1 rate at lines":     "11/24",
		"aimed v1 rate in functions": "8/96",
	}}
	want := Provocation{Rates: [Scopes]Rate{{11, 24}, {8, 96}}, Aims: []Aim{{
		Kind: 3, Points: [Scopes]int{2, 9}, Stack: []Anchor{
			{Line{Racing, "example.com/pool@v1.0.0/pool.go", 31, "", ""}, 0, 1},
			{Line{Racing, "cart/cart.go", 12, "Cart.Add", "c.pool.Get()"}, 1, 3},
		},
	}}}
	require.Equal(t, want, ProvocationOf(file))
	require.Equal(t, file, want.AddTo(explore.File{}))
	for _, damaged := range []string{"", "4/3 a.go:1 f: x", "0/1 a.go:1 f: x", "1/1"} {
		require.Zero(t, ProvocationOf(withSetting(file, "aimed v1 delay 1 line 1", damaged)), damaged)
	}
}
