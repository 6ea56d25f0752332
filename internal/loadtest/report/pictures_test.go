package report_test

import (
	"fmt"
	"html"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/browser"
	"github.com/windtunnel/windtunnel/internal/loadtest/live"
	"github.com/windtunnel/windtunnel/internal/loadtest/report"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
)

// TestPictures checks nothing. It makes screenshots for people to look at: of the report, the pages of a running job
// and of a gate, and the terminal view.
func TestPictures(t *testing.T) {
	if need.Record() == "" {
		t.Skip("-record names the folder for the pictures")
	}
	target, err := filepath.Abs(need.Record())
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(target, 0o755))
	b, found := browser.Find()
	require.True(t, found, "pictures need Chromium: apt-get install chromium")
	page := filepath.Join(target, "report.html")
	require.NoError(t, os.WriteFile(page, []byte(renderPage(t, sample())), 0o644))
	require.NoError(t, b.PDF(t.Context(), "file://"+page, filepath.Join(target, "report.pdf")))

	now := running()
	mux := http.NewServeMux()
	mux.Handle("/job/", http.StripPrefix("/job", web.NewPage(web.Result(func() *results.Document { return now }))))
	mux.Handle("/jobs/", http.StripPrefix("/jobs", web.NewPage(web.List(jobs))))
	server, err := web.Start("127.0.0.1:0", mux)
	require.NoError(t, err)
	defer server.Stop()

	for _, width := range []int{390, 1280} {
		for scheme, dark := range map[string]bool{"light": false, "dark": true} {
			terminal := filepath.Join(target, fmt.Sprintf(".terminal-%d-%s.html", width, scheme))
			require.NoError(t, os.WriteFile(terminal, []byte(terminalPage(now, width, dark)), 0o600))
			defer os.Remove(terminal)
			for name, url := range map[string]string{
				"report": "file://" + page, "live": server.URL() + "job/", "jobs": server.URL() + "jobs/",
				"terminal": "file://" + terminal,
			} {
				file := filepath.Join(target, fmt.Sprintf("%s-%d-%s.png", name, width, scheme))
				require.NoError(t, b.Picture(t.Context(), url, file, browser.View{Width: width, Dark: dark}))
			}
		}
	}
}

// running returns the sample result as it would be in the middle of its job.
func running() *results.Document {
	d := sample()
	s := d.Series
	const seconds = 75
	s.Points, s.LengthMS = s.Points[:seconds], seconds*1000
	for _, lines := range [][]series.Line{s.Workflows, s.Datacenters} {
		for i := range lines {
			lines[i].Points = lines[i].Points[:seconds]
		}
	}
	d.State, d.ElapsedMS, d.Thresholds, d.Lost, d.NotSent = "RUNNING", seconds*1000, nil, nil, nil
	d.Live = &results.Live{}
	d.Requests, d.OK, d.Failed, d.Unknown = 0, 0, 0, 0
	for _, p := range s.Points {
		d.Requests, d.OK, d.Failed, d.Unknown = d.Requests+*p.Sent, d.OK+p.OK, d.Failed+p.Failed, d.Unknown+p.Unknown
	}
	d.Rate = float64(d.Requests) / seconds
	return d
}

func jobs() report.List {
	return report.List{Jobs: []report.Job{
		{ID: "j3pqm5vz", Name: "Checkout, spring release", State: protocol.JobRunning,
			Headline: new(running().Headline())},
		{ID: "j2dhpjq7", Name: "search", State: protocol.JobQueued, Place: 1,
			Headline: &results.Headline{Planned: 1200}},
		{ID: "j1cx0w2m", Name: "nightly", State: protocol.JobCompleted,
			Headline: new(sample().Headline())},
	}}
}

// terminalPage shows the view in a terminal of the given width in pixels.
func terminalPage(d *results.Document, width int, dark bool) string {
	view := live.View{
		Name: d.Name, Elapsed: time.Duration(d.ElapsedMS) * time.Millisecond, Series: d.Series,
		Status: protocol.JobStatus{
			State: protocol.JobRunning, Planned: d.Planned,
			Totals: stats.Counts{OK: d.OK, Failed: d.Failed, Unknown: d.Unknown},
			Causes: stats.Causes{
				{Outcome: stats.Failed, Status: 503, Count: d.Failed},
				{Outcome: stats.Unknown, Name: "timeout after 1s", Count: d.Unknown},
			},
		},
	}
	const column = 8 // pixels
	text := html.EscapeString(strings.Join(view.Lines((width-16)/column, 40, true), "\n"))
	colours := map[string]string{
		"1": "font-weight:bold", "2": "opacity:.6", "31": "color:#d33", "32": "color:#2a2", "33": "color:#a80",
		"36": "color:#199",
	}
	text = regexp.MustCompile(`\x1b\[(\d+)m`).ReplaceAllStringFunc(text, func(code string) string {
		code = strings.Trim(code, "\x1b[m")
		if code != "0" {
			return `<span style="` + colours[code] + `">`
		}
		return "</span>"
	})
	page := "#fff;color:#222"
	if dark {
		page = "#111;color:#ddd"
	}
	return `<!doctype html><meta charset="utf-8"><body style="margin:8px;background:` + page +
		`"><pre style="margin:0;font:13.3px/16px 'DejaVu Sans Mono',monospace">` + text + "</pre>"
}
