package races

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/render"
)

// This file writes the HTML page of a finding. Each request has a column with its statements, and the wrong rows stand
// beside the rows of the serial orders.
//
// The page is a single file without scripts, so the report of a search can embed it. Which request has sent a statement
// and which two statements race are estimates: see package attribution and dbwire.RacingPair. A result has only its
// first dbwire.MaxRows rows.

//go:embed page.html
var pageSource string

// page is what the template shows. All of its strings are plain text.
type page struct {
	explain.Finding
	Requests  []pageRequest
	Events    []pageEvent
	Omitted   int  // the number of later statements that are left out
	HasOthers bool // Some statement belongs to no request, and has a further column.
	Tables    []*pageTable
	Responses []string // a sentence for each response that differs from a serial order
}

type pageRequest struct {
	Number         int
	Text, Response string
}

// pageEvent is a statement with its times, as the page shows it.
type pageEvent struct {
	narrative.Statement
	Time, Until string // when the statement arrived and got its reply, counted from the first statement
}

// pageTable has the versions of a wrong row, or the rows of a table that only some runs have.
type pageTable struct {
	Name    string
	Columns []string
	Rows    []*row
}

type row struct {
	Run     string          // describes the run: "concurrently", or a serial order
	IsWrong bool            // the row belongs to the failing run
	Cells   []string        // nil if the run lacks the row
	Differs map[string]bool // by column
}

// newPage returns the page of a finding that has statements.
func newPage(f explain.Finding, script journey.Script, v journey.Verdict) page {
	p := page{Finding: f}
	for i, step := range script.Steps {
		p.Requests = append(p.Requests, pageRequest{Number: i + 1, Text: f.Secrets.Hide(step.String())})
		if i < len(v.Responses) {
			p.Requests[i].Response = v.Responses[i].Text
		}
	}
	statements := f.Statements.OfRequests // all statements of a run with concurrent requests, ordered by time
	if statements == nil {
		statements = f.Statements.Shown
	}
	since := func(at time.Duration) string { return fmt.Sprintf("%.1f ms", (at-statements[0].At).Seconds()*1000) }
	for _, s := range statements {
		const maxEvents = 2000
		if len(p.Events) >= maxEvents && !s.Races {
			p.Omitted++
			continue
		}
		p.Events = append(p.Events, pageEvent{s, since(s.At), since(s.At + s.Waited)})
		p.HasOthers = p.HasOthers || s.Request == 0
	}
	for _, m := range v.Mismatches {
		for _, d := range m.Differences {
			p.addDifference(d, v.How, equivalence.DescribeOrder(m.Order))
		}
	}
	return p
}

// addDifference adds a difference in a response or a row. failingRun and serialRun describe the two runs that are
// compared.
func (p *page) addDifference(d equivalence.Difference, failingRun, serialRun string) {
	if d.Table == "" {
		p.Responses = append(p.Responses, d.Describe(failingRun, serialRun))
		return
	}
	at := slices.IndexFunc(p.Tables, func(t *pageTable) bool {
		return t.Name == d.Table && slices.Equal(t.Rows[0].Cells, d.Rows.Actual)
	})
	if at < 0 {
		at, p.Tables = len(p.Tables), append(p.Tables, &pageTable{Name: d.Table, Columns: d.Rows.Columns})
	}
	column, _, _ := strings.Cut(d.Column, ".")
	p.Tables[at].row(failingRun, d.Rows.Actual).Differs[column] = true
	p.Tables[at].row(serialRun, d.Rows.Expected).Differs[column] = true
}

// row finds or adds a row. The table's first row belongs to the failing run.
func (t *pageTable) row(run string, cells []string) *row {
	at := slices.IndexFunc(t.Rows, func(r *row) bool { return r.Run == run && slices.Equal(r.Cells, cells) })
	if at < 0 {
		at, t.Rows = len(t.Rows), append(t.Rows, &row{run, t.Rows == nil, cells, map[string]bool{}})
	}
	return t.Rows[at]
}

// Write writes the page, which needs no script and no other file.
func (p page) Write(out io.Writer) error {
	functions := template.FuncMap{"fold": foldEvents, "abbreviate": abbreviate}
	t, err := template.New("race").Funcs(functions).Parse(pageSource)
	if err != nil {
		return err
	}
	return render.Page(out, p, t)
}
