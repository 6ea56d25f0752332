package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const commandsPage = "../../docs/reference/commands.md"

//go:generate go test . -run=TestCommandsPageIsFresh -write

// The page lists every command, flag and exit code of the command line.
func TestCommandsPageIsFresh(t *testing.T) {
	text, err := os.ReadFile(commandsPage)
	require.NoError(t, err)
	fresh := string(text)
	for name, table := range map[string]string{"exit codes": exitCodesTable(), "flags": flagLists(t)} {
		begin, end := fmt.Sprintf("<!-- %s: generated -->\n", name), "<!-- end -->"
		before, rest, found := strings.Cut(fresh, begin)
		require.True(t, found, begin)
		_, after, found := strings.Cut(rest, end)
		require.True(t, found, end)
		fresh = before + begin + table + end + after
	}
	if need.Write() {
		require.NoError(t, os.WriteFile(commandsPage, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run make generate")
}

func exitCodesTable() string {
	var b strings.Builder
	b.WriteString("| code | meaning |\n|---|---|\n")
	for _, m := range exitcode.All() {
		fmt.Fprintf(&b, "| %d | %s |\n", m.Code, m.Text)
	}
	return b.String()
}

// flagLists returns one section per command, with its arguments and flags. A flag that an earlier command has in the
// same form is only named.
func flagLists(t *testing.T) string {
	parser, err := kong.New(&commands{}, kong.Name("windtunnel"), kong.DefaultEnvars("WINDTUNNEL"))
	require.NoError(t, err)
	var b strings.Builder
	described := map[string]string{} // by name, the latest item
	for _, command := range parser.Model.Leaves(true) {
		fmt.Fprintf(&b, "\n### windtunnel %s\n\n%s\n", command.Name, command.Help)
		var items, repeated []string
		for _, argument := range command.Positional {
			items = append(items, item(strings.ToUpper(argument.Name), argument))
		}
		for _, f := range command.Flags {
			name := "--" + f.Name
			if f.Short != 0 {
				name = fmt.Sprintf("-%c, %s", f.Short, name)
			}
			switch text := item(name, f.Value); {
			case f.Hidden:
			case described[f.Name] == text:
				repeated = append(repeated, "`--"+f.Name+"`")
			default:
				described[f.Name] = text
				items = append(items, text)
			}
		}
		if len(repeated) > 0 {
			items = append(items, "- As above: "+strings.Join(repeated, ", ")+".\n")
		}
		if len(items) > 0 {
			b.WriteString("\n" + strings.Join(items, ""))
		}
	}
	return b.String() + "\n"
}

func item(name string, v *kong.Value) string {
	value := ""
	switch {
	case v.Required:
		value = " (required)"
	case v.Default != "":
		value = " (`" + v.Default + "`)"
	}
	return fmt.Sprintf("- `%s`%s: %s\n", name, value, v.Help)
}
