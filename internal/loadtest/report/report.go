package report

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

var (
	//go:embed assets/report.html
	pageText string
	//go:embed assets/report.css
	style string
	//go:embed assets/report.js
	script string
	//go:embed assets/live.js
	liveScript string
)

var pages = template.Must(template.New("page").Funcs(template.FuncMap{
	"grouped": grouped, "perSecond": results.PerSecond, "duration": orDash,
	"share": share, "seconds": seconds, "bytes": outcome.Bytes,
	"join":         strings.Join,
	"run":          outcome.Duration,
	"milliseconds": func(ms float64) string { return orDash(&ms) },
	"elapsed":      func(d time.Duration) string { return shortTime(d.Round(time.Second)) },
	"percent":      func(share float64) string { return fmt.Sprintf("%.3g %%", 100*share) },
	"minus":        func(a, b float64) float64 { return a - b },
	"missing": func(n map[string]uint64) (sum uint64) {
		for _, v := range n {
			sum += v
		}
		return sum
	},
}).Parse(pageText + highestText))

// page is what the template shows.
type page struct {
	*results.Document
	Policy  string // the Content-Security-Policy: the browser may load nothing
	Style   template.CSS
	Script  template.JS
	Updated bool // a server updates the page
	Verdict verdict
	Notes   []string // what the figures leave out
	Tiles   []tile
	Outcome []ending
	Charts  []section
	Points  string // the times of the charts' points
	Ticks   []tick
	WarmUp  float64 // the percentage of a chart's width that the warm-up covers
	Live    bool    // the job is running

	Times  []quantile           // of the response times
	Limits []*results.Threshold // thresholds that the job states, and default ones that were crossed
	Held   int                  // number of default thresholds that held, and are not in Limits

	Highest *highest // what a search has found; nil without one

	IsList      bool // the page is a list of jobs
	Jobs        []Job
	Datacenters []Datacenter
	StandsBy    string // see List
	Keeps       bool   // see List

	Runs *runs // set if the page lists the results of earlier jobs
}

// Write writes a whole page.
func Write(w io.Writer, d *results.Document) error { return write(w, pageOf(d), script, "") }

// WriteLive writes a whole page that asks its server for updates: events named page at PATH/events, with what
// WriteBody writes, until one is named ended.
func WriteLive(w io.Writer, d *results.Document) error {
	return write(w, pageOf(d), script+liveScript, connect)
}

// connect lets a page ask its server for updates.
const connect = "; connect-src 'self'"

func write(w io.Writer, p *page, script, connectPolicy string) error {
	hash := sha256.Sum256([]byte(script))
	p.Policy = fmt.Sprintf("default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-%s'%s",
		base64.StdEncoding.EncodeToString(hash[:]), connectPolicy)
	p.Updated = connectPolicy != ""
	p.Style, p.Script = template.CSS(style), template.JS(script) //nolint:gosec // both are files of this package
	return pages.Execute(w, p)
}

// WriteBody writes the content of a page.
func WriteBody(w io.Writer, d *results.Document) error {
	return pages.ExecuteTemplate(w, "body", pageOf(d))
}

func pageOf(whole *results.Document) *page {
	d := whole.AsMeasured()
	p := &page{
		Document: d, Verdict: verdictOf(d), Tiles: tilesOf(d), Outcome: endingsOf(d), Charts: sectionsOf(d),
		Live: running(d.State), Times: quantilesOf(d), Highest: highestOf(d), Notes: whole.MeasuredNotes(),
	}
	for i := range d.Thresholds {
		if t := &d.Thresholds[i]; t.Crossed || !t.IsMinor() {
			p.Limits = append(p.Limits, t)
		} else {
			p.Held++
		}
	}
	if s := d.Series; len(p.Charts) > 0 {
		p.Points = strings.Join(pointTimes(s), "|")
		p.WarmUp = math.Round(1000*min(warmUpSteps(d)/width(s), 1)) / 10
		p.Ticks = timeTicks(time.Duration(width(s) * s.StepMS * float64(time.Millisecond)))
	}
	return p
}

// ShowWorkflows reports whether the table of workflows says more than that of all requests.
func (p *page) ShowWorkflows() bool {
	return len(p.Workflows) > 1 || len(p.Charts) > 2 ||
		slices.ContainsFunc(p.Workflows, func(w results.Workflow) bool { return len(w.Steps) > 0 })
}

// Running returns the names of the workflows that run, as JSON.
func (p *page) Running() string {
	names := []string{}
	for i := range p.Workflows {
		if w := &p.Workflows[i]; w.State == "RUNNING" {
			names = append(names, w.Name)
		}
	}
	text, _ := json.Marshal(names) // strings can be encoded
	return string(text)
}

// Explains reports whether the reason of the verdict already says what a threshold means.
func (p *page) Explains(t results.Threshold) bool {
	return !p.Live && strings.HasPrefix(p.Reason, t.Meaning+" ("+t.Name+" ")
}

// OldIterations explains a result that counts iterations as requests.
func (p *page) OldIterations() string { return results.IterationsNote }

// running reports whether a job can still change.
func running(state string) bool {
	switch state {
	case "COMPLETED", "PARTIAL", "FAILED", "TIMEOUT", "CANCELLED":
		return false
	}
	return true
}

// verdict is the result in a word. Without thresholds, it is only the state of the job.
type verdict struct{ Class, Text string }

func verdictOf(d *results.Document) verdict {
	if running(d.State) && d.Paused {
		return verdict{"warn", "paused"}
	}
	if running(d.State) {
		return verdict{"run", strings.ToLower(d.State)}
	}
	v := verdictOfCode(d.ExitCode)
	if d.UncheckedErrors > 0 {
		return verdict{"warn", v.Text + " with errors"}
	}
	if v.Class == "good" && len(d.Thresholds) == 0 { // The job's thresholds are not known.
		v.Text = strings.ToLower(d.State)
	}
	return v
}

func verdictOfCode(code int) verdict {
	class := "bad"
	switch code {
	case exitcode.OK, exitcode.NotWritten:
		class = "good"
	case exitcode.Incomplete, exitcode.Cancelled, exitcode.Unreliable:
		class = "warn"
	}
	return verdict{class, outcome.Verdict(code)}
}

// tile is one of the figures at the top.
type tile struct{ Name, Value, Note, Class string }

func tilesOf(d *results.Document) []tile {
	bad, class := d.Failed+d.Unknown, ""
	if bad > 0 {
		class = "bad"
	}
	planned := "sent"
	if d.Planned > 0 { // 0 means unknown, as in a closed plan
		planned = fmt.Sprintf("of %s planned", grouped(d.Planned))
	}
	if d.Iterations != nil {
		planned = fmt.Sprintf("in %s iterations", grouped(d.Iterations.OK+d.Iterations.Failed+d.Iterations.Unknown))
	}
	out := []tile{{"Requests", grouped(d.Requests), planned, ""}}
	if s := d.Series; s != nil && s.LengthMS > 0 {
		rate := number(d.Rate)
		if d.Rate == 0 && d.Measured == nil { // results of older versions have no rate
			rate = mean(d, float64(d.Requests))
		}
		out = append(out, tile{"Rate", rate + "/s", "sent", ""})
	}
	if d.Throughput > 0 {
		out = append(out, tile{"Throughput", number(d.Throughput) + "/s", "responses", ""})
	}
	return append(out,
		tile{"Errors", share(bad, d.Requests-min(d.Requests, d.Interrupted)), grouped(bad) + " requests", class},
		tile{"p50", orDash(d.Latency.P50), "response time", ""},
		tile{"p95", orDash(d.Latency.P95), "response time", ""},
		tile{"p99", orDash(d.Latency.P99), "response time", ""},
		tile{"Slowest", orDash(d.Latency.Max), "response time", ""},
	)
}

// quantile is a row of the table of response times.
type quantile struct {
	Name                  string
	FromPlan, From, Delay *float64
	Interval              string // of FromPlan
}

func quantilesOf(d *results.Document) (out []quantile) {
	if d.Latency.Count == 0 {
		return nil
	}
	for _, f := range []struct {
		name string
		of   func(*results.Quantiles) *float64
	}{
		{"fastest", func(q *results.Quantiles) *float64 { return q.Min }},
		{"average", func(q *results.Quantiles) *float64 { return q.Mean }},
		{"p50", func(q *results.Quantiles) *float64 { return q.P50 }},
		{"p90", func(q *results.Quantiles) *float64 { return q.P90 }},
		{"p95", func(q *results.Quantiles) *float64 { return q.P95 }},
		{"p99", func(q *results.Quantiles) *float64 { return q.P99 }},
		{"p99.9", func(q *results.Quantiles) *float64 { return q.P999 }},
		{"slowest", func(q *results.Quantiles) *float64 { return q.Max }},
	} {
		row := quantile{Name: f.name, FromPlan: f.of(&d.Latency), From: f.of(&d.Service), Delay: f.of(&d.SendLag)}
		if in := d.Latency.Intervals[f.name]; len(in) == 2 {
			row.Interval = fmt.Sprintf("%.3g to %.3g ms", in[0], in[1])
			if in[1] >= 1000 {
				row.Interval = fmt.Sprintf("%.3g to %.3g s", in[0]/1000, in[1]/1000)
			}
		}
		out = append(out, row)
	}
	return out
}

// ending is one way in which requests ended, with its causes.
type ending struct {
	Name, Class string
	Count       uint64
	Of          uint64 // what Count is a share of, as in the summary; 0 if it is none
	Causes      []results.Cause
}

func endingsOf(d *results.Document) (out []ending) {
	notSent := ending{Name: "not sent", Class: "none"}
	if d.Iterations == nil { // Iterations have no plan in requests.
		notSent.Of = d.Planned
	}
	for _, name := range slices.Sorted(maps.Keys(d.NotSent)) {
		n := d.NotSent[name]
		notSent.Count += n
		if n > 0 && name != "no_resources" { // the causes of no_resources are listed individually
			notSent.Causes = append(notSent.Causes, results.Cause{Cause: reason(name), Count: n, Outcome: "not_sent"})
		}
	}
	ended := d.OK + d.Failed + d.Unknown
	for _, e := range []ending{
		{"ok", "good", d.OK, ended, nil}, {"failed", "bad", d.Failed, ended, nil},
		{"no response", "warn", d.Unknown, ended, nil}, {"interrupted", "none", d.Interrupted, 0, nil}, notSent,
	} {
		if e.Count == 0 {
			continue
		}
		for _, c := range d.Causes {
			name := map[string]string{"unknown": "no response", "not_sent": "not sent"}[c.Outcome]
			if c.Count > 0 && (name == e.Name || c.Outcome == e.Name) {
				e.Causes = append(e.Causes, c)
			}
		}
		out = append(out, e)
	}
	return out
}

// reason describes in words why requests were not sent.
func reason(name string) string {
	if text, known := map[string]string{
		"not_started": "too many requests were in flight already", "no_resources": "no files, ports or memory left",
		"cancelled": "the job ended first", "cut_off": "the worker had lost its manager, or missed a change",
		"worker_lost": "a worker was lost", "not_run": "the workflow never started",
	}[name]; known {
		return text
	}
	return strings.ReplaceAll(name, "_", " ")
}

// share returns n as a percentage of all.
func share(n, all uint64) string {
	switch {
	case all == 0:
		return "–"
	case n > 0 && n*10_000 < all:
		return "< 0.01 %"
	case n < all && (all-n)*10_000 < all:
		return "> 99.99 %"
	}
	return fmt.Sprintf("%.4g %%", math.Round(float64(n)/float64(all)*10_000)/100)
}

func seconds(ms float64) string {
	return shortTime(time.Duration(ms * float64(time.Millisecond)).Round(100 * time.Millisecond))
}
