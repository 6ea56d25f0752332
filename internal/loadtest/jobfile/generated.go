package jobfile

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/generate"
	"github.com/windtunnel/windtunnel/core/load/steps"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// prepareGenerated prepares a workflow whose requests use generated values, such as ${uuid()}, which are different in
// each iteration. Package jobspec validates their names, together with all other placeholders.
func (j *Job) prepareGenerated(w *protocol.WorkflowSpec) {
	if strings.HasPrefix(w.Engine, load.FunctionPrefix) {
		return
	}
	uses := slices.ContainsFunc(w.Target.UsedInIteration(), func(name string) bool {
		_, known, _ := generate.Parse(name)
		provided := w.Target.Iteration != nil && w.Target.Iteration.Provides(name)
		return known && !provided && !j.isOfWorkflow(name)
	})
	if uses || j.seed != 0 && w.Plan.Closed {
		iteration := load.Iteration{}
		if w.Target.Iteration != nil {
			iteration = *w.Target.Iteration
		}
		iteration.Generated = iteration.Generated || uses
		w.Target.Iteration, w.Engine = &iteration, steps.Name
	}
	if w.Target.Iteration != nil {
		w.Target.Iteration.Seed = uint64(j.seed)
	}
}

// isOfWorkflow reports whether a name refers to a value that a workflow provides, as "now.iso" does if a workflow is
// called "now".
func (j *Job) isOfWorkflow(name string) bool {
	if strings.ContainsAny(name, "(+ ") {
		return false
	}
	isOf := func(w protocol.WorkflowSpec) bool { return strings.HasPrefix(name, w.Name+".") }
	return slices.ContainsFunc(j.Spec.Workflows, isOf)
}

// pause points to the fields that receive a think time, which may be random.
type pause struct {
	mean   *time.Duration
	spread *load.Spread
}

// parsePause parses "2s", "1s..3s" for any time between them, and "2s+-500ms" for a mean and its standard deviation.
func parsePause(text string) (mean time.Duration, spread load.Spread, err error) {
	text = strings.NewReplacer("±", "+-", "+/-", "+-").Replace(text)
	if center, deviation, found := strings.Cut(text, "+-"); found {
		if mean, err = parseDuration(strings.TrimSpace(center)); err != nil {
			return 0, spread, err
		}
		spread.Normal = true
		spread.Width, err = parseDuration(strings.TrimSpace(deviation))
		return mean, spread, err
	}
	from, to, isRange := strings.Cut(text, "..")
	if !isRange {
		mean, err = parseDuration(text)
		return mean, spread, err
	}
	from, to = strings.TrimSpace(from), strings.TrimSpace(to)
	longest, err := parseDuration(to)
	if err != nil {
		return 0, spread, err
	}
	if plainNumber.MatchString(from) { // In "1..3s", both ends have the same unit.
		from += strings.TrimLeft(to, "0123456789._ ")
	}
	shortest, err := parseDuration(from)
	if err != nil {
		return 0, spread, err
	}
	if shortest > longest {
		return 0, spread, errors.New("must be the shortest and the longest pause, like 1s..3s")
	}
	spread.Width = (longest - shortest) / 2
	return shortest + spread.Width, spread, nil
}
