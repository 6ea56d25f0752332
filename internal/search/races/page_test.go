package races

import (
	"html"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// The HTML page shows long SQL statements without truncation, and escapes statements and rows.
func TestThePageShowsStatementsAndRowsInFullAndEscaped(t *testing.T) {
	long := "UPDATE t SET note = '<script>" + strings.Repeat("x", 500) + "'"
	f := explain.Finding{Statements: &narrative.Statements{OfRequests: []narrative.Statement{
		{Request: 1, Text: "SELECT n FROM t"}, {Request: 2, Text: long, Races: true},
	}}}
	mismatch := func(n string, order ...int) equivalence.Mismatch {
		rows := equivalence.Rows{Columns: []string{"id", "n"}, Actual: []string{"7", "<1>"}, Expected: []string{"7", n}}
		differences := []equivalence.Difference{{Table: "t", Column: "n", Rows: rows}}
		return equivalence.Mismatch{Order: order, Differences: differences}
	}
	v := journey.Verdict{How: "at once", Mismatches: []equivalence.Mismatch{mismatch("2", 0, 1), mismatch("3", 1, 0)}}
	var page strings.Builder
	require.NoError(t, newPage(f, journey.Script{Steps: make([]journey.Step, 2)}, v).Write(&page))
	require.Contains(t, page.String(), `
<tr class="wrong"><th>at once</th><td>7</td><td class="differs">&lt;1&gt;</td></tr>
<tr><th>in the order 1, 2</th><td>7</td><td class="differs">2</td></tr>
<tr><th>in the order 2, 1</th><td>7</td><td class="differs">3</td></tr>`)
	require.Contains(t, page.String(), "</time><div><code>SELECT n FROM t</code>")
	require.Regexp(t, `</time><div></div><div class="races">.*&lt;script&gt;x{500}`, page.String())
}

func TestTheStatementsOfAnORMAreFoldedAroundTheRace(t *testing.T) {
	query := "SELECT " + strings.Repeat(`"users"."name", `, 60) + `"users"."id" FROM "users" WHERE "id" = 7`
	statements := make([]narrative.Statement, 30)
	for i := range statements {
		statements[i] = narrative.Statement{Request: 1 + i%2, Text: query, Races: i == 20 || i == 23}
	}
	f := explain.Finding{Statements: &narrative.Statements{OfRequests: statements}}
	var written strings.Builder
	require.NoError(t, newPage(f, journey.Script{Steps: make([]journey.Step, 2)}, journey.Verdict{}).Write(&written))
	page := html.UnescapeString(written.String())
	require.Regexp(t, `(?s)<summary>20 statements<.*likely race.*likely race.*<summary>6 statements<`, page)
	require.Contains(t, page, `likely race</b><details><summary><code>SELECT … FROM "users" WHERE "id" = 7</code>`)
	require.Equal(t, len(statements), strings.Count(page, query))
}
