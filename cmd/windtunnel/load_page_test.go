package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

//go:generate go test . -run=TestGeneratedPartsOfPagesAreFresh -write

// The pages of the manual list every exit code of the command line.
func TestGeneratedPartsOfPagesAreFresh(t *testing.T) {
	search := column{"`test`, `races`, `sim`, `merge`", exitcode.Search()}
	verify := column{"`verify`", exitcode.Verify()}
	requireGenerated(t, "../../docs/reference/exit-codes.md", "exit codes",
		exitCodesTable(column{"in general", exitcode.All()}, search, verify, column{"`bisect`", exitcode.Bisect()}))
	search.title = "`test`"
	requireGenerated(t, "guide.md", "exit codes", exitCodesTable(search, verify))
}

// requireGenerated compares the named part of a page with its fresh text, or rewrites the part under -write.
func requireGenerated(t *testing.T, page, name, part string) {
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	begin, end := fmt.Sprintf("<!-- %s: generated -->\n", name), "<!-- end -->"
	before, rest, found := strings.Cut(string(text), begin)
	require.True(t, found, begin)
	_, after, found := strings.Cut(rest, end)
	require.True(t, found, end)
	fresh := before + begin + part + end + after
	if need.Write() {
		require.NoError(t, os.WriteFile(page, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run make generate")
}

// column is a column of a table of exit codes: some commands, and what each code means for them.
type column struct {
	title    string
	meanings exitcode.Meanings
}

// exitCodesTable has a row for each code of the first column.
func exitCodesTable(columns ...column) string {
	table := "| code |"
	for _, c := range columns {
		table += " " + c.title + " |"
	}
	table += "\n|---|" + strings.Repeat("---|", len(columns)) + "\n"
	for _, row := range columns[0].meanings {
		table += fmt.Sprintf("| %d |", row.Code)
		for _, c := range columns {
			at := slices.IndexFunc(c.meanings, func(m exitcode.Meaning) bool { return m.Code == row.Code })
			if at >= 0 {
				table += " " + c.meanings[at].Text
			}
			table += " |"
		}
		table += "\n"
	}
	return table
}
