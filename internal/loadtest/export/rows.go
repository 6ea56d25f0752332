package export

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// Row is one point in the time series of a job, or of one of its workflows, steps or datacenters.
type Row struct {
	Time       time.Time    `json:"time"`    // when the point begins
	Second     float64      `json:"second"`  // seconds since the first point began
	Length     float64      `json:"seconds"` // duration of the point
	Workflow   string       `json:"workflow,omitempty"`
	Datacenter string       `json:"datacenter,omitempty"`
	Step       string       `json:"step,omitempty"` // a step of Workflow
	Tags       results.Tags `json:"tags,omitempty"`
	series.Point
}

// rowsOf returns the points of a result ordered by time. At each time, the point of the whole job comes first.
func rowsOf(d *results.Document) (all []Row) {
	s := d.Series
	if s == nil {
		return nil
	}
	for i := range s.Points {
		from := float64(float64(i) * s.StepMS)
		at := Row{
			Time:   s.Start.Add(time.Duration(from * float64(time.Millisecond))),
			Second: from / 1000, Length: min(s.StepMS, s.LengthMS-from) / 1000, Point: s.Points[i],
		}
		all = append(all, at)
		for _, line := range s.Workflows {
			at.Workflow, at.Point = line.Name, line.Points[i]
			at.Tags = results.TagsOf(d.Plan, line.Name, "")
			all = append(all, at)
		}
		for _, line := range s.Steps {
			at.Workflow, at.Step, at.Point = line.Workflow, line.Name, line.Points[i]
			at.Tags = results.TagsOf(d.Plan, line.Workflow, line.Name)
			all = append(all, at)
		}
		at.Workflow, at.Step, at.Tags = "", "", nil
		for _, line := range s.Datacenters {
			at.Datacenter, at.Point = line.Name, line.Points[i]
			all = append(all, at)
		}
	}
	return all
}

// Lines returns the time series of a job as JSON Lines. For a search for the highest rate, it returns the steps of the
// search.
func Lines(d *results.Document) ([]byte, error) {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out) // it ends each value with a line break
	encoder.SetEscapeHTML(false)
	if d.HighestRate != nil {
		for i := range d.HighestRate.Steps {
			if err := encoder.Encode(&d.HighestRate.Steps[i]); err != nil {
				return nil, err
			}
		}
		return out.Bytes(), nil
	}
	for _, r := range rowsOf(d) {
		if err := encoder.Encode(r); err != nil {
			return nil, err
		}
	}
	return out.Bytes(), nil
}

// columns are the columns of the CSV format.
var columns = []struct {
	name string
	of   func(*Row) string
}{
	{"time", func(r *Row) string { return r.Time.Format(time.RFC3339Nano) }},
	{"second", func(r *Row) string { return number(&r.Second) }},
	{"seconds", func(r *Row) string { return number(&r.Length) }},
	{"workflow", func(r *Row) string { return escapeFormula(r.Workflow) }},
	{"datacenter", func(r *Row) string { return escapeFormula(r.Datacenter) }},
	{"planned", func(r *Row) string { return countOrNone(r.Planned) }},
	{"sent", func(r *Row) string { return countOrNone(r.Sent) }},
	{"ok", func(r *Row) string { return count(r.OK) }},
	{"failed", func(r *Row) string { return count(r.Failed) }},
	{"unknown", func(r *Row) string { return count(r.Unknown) }},
	{"not_sent", func(r *Row) string { return count(r.NotSent) }},
	{"p50_ms", func(r *Row) string { return number(r.P50) }},
	{"p90_ms", func(r *Row) string { return number(r.P90) }},
	{"p95_ms", func(r *Row) string { return number(r.P95) }},
	{"p99_ms", func(r *Row) string { return number(r.P99) }},
	{"max_ms", func(r *Row) string { return number(r.Max) }},
	{"send_lag_p50_ms", func(r *Row) string { return number(r.DelayP50) }},
	{"send_lag_p99_ms", func(r *Row) string { return number(r.DelayP99) }},
	{"answered", func(r *Row) string { return count(r.Answered) }},
	{"interrupted", func(r *Row) string { return count(r.Interrupted) }},
	{"iterations", func(r *Row) string { return count(r.Iterations) }},
	{"step", func(r *Row) string { return escapeFormula(r.Step) }},
	{"lookup_p50_ms", func(r *Row) string { return number(r.Phases["lookup"].P50) }},
	{"lookup_p99_ms", func(r *Row) string { return number(r.Phases["lookup"].P99) }},
	{"connect_p50_ms", func(r *Row) string { return number(r.Phases["connect"].P50) }},
	{"connect_p99_ms", func(r *Row) string { return number(r.Phases["connect"].P99) }},
	{"tls_p50_ms", func(r *Row) string { return number(r.Phases["tls"].P50) }},
	{"tls_p99_ms", func(r *Row) string { return number(r.Phases["tls"].P99) }},
	{"first_byte_p50_ms", func(r *Row) string { return number(r.Phases["first_byte"].P50) }},
	{"first_byte_p99_ms", func(r *Row) string { return number(r.Phases["first_byte"].P99) }},
	{"transfer_p50_ms", func(r *Row) string { return number(r.Phases["transfer"].P50) }},
	{"transfer_p99_ms", func(r *Row) string { return number(r.Phases["transfer"].P99) }},
	{"tags", func(r *Row) string { return escapeFormula(r.Tags.String()) }},
}

// CSV returns the time series of a job as a table for spreadsheets. For a search for the highest rate, it returns the
// steps of the search.
func CSV(d *results.Document) ([]byte, error) {
	var out bytes.Buffer
	if d.HighestRate != nil {
		writeSteps(&out, d.HighestRate.Steps)
		return out.Bytes(), nil
	}
	record := make([]string, len(columns))
	for i, c := range columns {
		record[i] = c.name
	}
	writeRecord(&out, record)
	for _, r := range rowsOf(d) {
		for i, c := range columns {
			record[i] = c.of(&r)
		}
		writeRecord(&out, record)
	}
	return marked(out.Bytes()), nil
}

// writeRecord writes a row as in RFC 4180.
func writeRecord(out *bytes.Buffer, record []string) {
	for i, cell := range record {
		if i > 0 {
			out.WriteByte(',')
		}
		out.WriteString(quoted(cell))
	}
	out.WriteByte('\n')
}

// quoted quotes a cell if necessary, including for characters that are separators in other locales: a spreadsheet there
// would split a;=b into two cells, and take the second for a formula. Package csv leaves such texts without quotes.
func quoted(cell string) string {
	if strings.ContainsAny(cell, "\",;|\t\r\n ") {
		return `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
	}
	return cell
}

// Cell returns a user's text as a CSV cell, escaped so that no spreadsheet takes it for a formula or for several cells.
func Cell(name string) string { return quoted(escapeFormula(name)) }

// marked adds a byte order mark if there are characters beyond ASCII, which Excel otherwise shows wrongly. Pure ASCII
// gets no mark, because other programs may read it as part of the first column's name.
func marked(table []byte) []byte {
	for _, c := range table {
		if c >= 0x80 {
			return append([]byte("\ufeff"), table...)
		}
	}
	return table
}

func count(n uint64) string { return strconv.FormatUint(n, 10) }

func countOrNone(n *uint64) string {
	if n == nil {
		return ""
	}
	return count(*n)
}

func number(value *float64) string {
	if value == nil {
		return ""
	}
	return strconv.FormatFloat(*value, 'f', -1, 64)
}

// escapeFormula puts an apostrophe in front of a name that a spreadsheet would otherwise take for a formula.
func escapeFormula(name string) string {
	if name != "" && strings.ContainsRune("=+-@\t\r", rune(name[0])) {
		return "'" + name
	}
	return name
}
