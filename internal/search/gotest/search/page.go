package search

import (
	"os"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/triage"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
)

// writePage writes the HTML page of a new failure beside its failure file. It leaves a failure of a cluster alone,
// which already has a page with its diagram.
func (e *env) writePage(f *explain.Finding) {
	if f.File == "" || f.Page != "" {
		return
	}
	path := findings.Beside(f.File, ".html") // the failure file's path with another extension
	page := triage.FailurePage{
		Test: f.Package + "." + f.Name(), Kind: f.Kind.String(), Race: raceOf(*f), Report: f.Text(), Replay: f.Replay,
	}
	if err := outfile.WriteWith(path, page.Write); err != nil {
		e.Warn(err)
		return
	}
	f.Page = ShortPath(path)
}

// attachHTMLReport gives a known failure the page that its first search has written, if that still exists.
func attachHTMLReport(f *explain.Finding) {
	path := findings.Beside(f.File, ".html")
	if _, err := os.Stat(path); err == nil {
		f.Page = ShortPath(path)
	}
}

// raceOf returns what a page shows of a failure without a cluster.
func raceOf(f explain.Finding) triage.Race {
	stepsOf := func(steps []narrative.Step) (all []triage.Step) {
		for _, s := range steps {
			all = append(all, triage.Step{
				Goroutine: s.Goroutine, Place: s.Place.String(), Text: s.Text, Mark: string(s.Mark), Notes: s.Notes,
				Essential: s.Essential,
			})
		}
		return all
	}
	race := triage.Race{
		Key: f.Key, Message: f.BriefMessage(), Suspect: f.TimingHint(),
		Steps: stepsOf(f.Steps), Passing: stepsOf(f.PassingSteps),
	}
	if f.Native != nil { // the result of plain go test
		race.Confirmation = f.Native.String()
	}
	return race
}
