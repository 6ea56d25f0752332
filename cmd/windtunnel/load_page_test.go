package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/exitcode"
)

var writePage = flag.Bool("write", false, "write the tables of docs/reference/commands.md")

const commandsPage = "../../docs/reference/commands.md"

// The page lists every command, flag and exit code of the command line.
func TestCommandsPageIsFresh(t *testing.T) {
	text, err := os.ReadFile(commandsPage)
	require.NoError(t, err)
	fresh := string(text)
	for name, table := range map[string]string{"exit codes": exitCodesTable(), "flags": flagsTables(t)} {
		begin, end := fmt.Sprintf("<!-- %s: generated -->\n", name), "<!-- end -->"
		before, rest, found := strings.Cut(fresh, begin)
		require.True(t, found, begin)
		_, after, found := strings.Cut(rest, end)
		require.True(t, found, end)
		fresh = before + begin + table + end + after
	}
	if *writePage {
		require.NoError(t, os.WriteFile(commandsPage, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run go test ./cmd/windtunnel -run TestCommandsPageIsFresh -write")
}

func exitCodesTable() string {
	var b strings.Builder
	b.WriteString("| code | meaning |\n|---|---|\n")
	for _, m := range exitcode.All() {
		fmt.Fprintf(&b, "| %d | %s |\n", m.Code, m.Text)
	}
	return b.String()
}

// flagsTables returns one section per command, with its arguments and flags.
func flagsTables(t *testing.T) string {
	parser, err := kong.New(&commands{}, kong.Name("windtunnel"), kong.DefaultEnvars("WINDTUNNEL"))
	require.NoError(t, err)
	var b strings.Builder
	for _, command := range parser.Model.Leaves(true) {
		fmt.Fprintf(&b, "\n### windtunnel %s\n\n%s\n", command.Name, command.Help)
		if len(command.Positional)+len(command.Flags) > 0 {
			b.WriteString("\n| | default | |\n|---|---|---|\n")
		}
		for _, argument := range command.Positional {
			row(&b, strings.ToUpper(argument.Name), argument)
		}
		for _, f := range command.Flags {
			if f.Hidden {
				continue
			}
			name := "--" + f.Name
			if f.Short != 0 {
				name = fmt.Sprintf("-%c, %s", f.Short, name)
			}
			row(&b, name, f.Value)
		}
	}
	return b.String() + "\n"
}

func row(b *strings.Builder, name string, v *kong.Value) {
	value := v.Default
	switch {
	case v.Required:
		value = "(required)"
	case value != "":
		value = "`" + value + "`"
	}
	fmt.Fprintf(b, "| `%s` | %s | %s |\n", name, value, strings.ReplaceAll(v.Help, "|", `\|`))
}
