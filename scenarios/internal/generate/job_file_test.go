package generate

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// notDrawn has the keys that no generated job file has, by the reason. TestEveryFieldIsDrawn still covers their fields.
var notDrawn = map[string]string{
	"they only change the content of a request, or how it travels": "http.method http.headers http.body* http.json " +
		"http.form http.multipart http.basic http.bearer http.compressed http.resolve http.proxy http.ca " +
		"http.insecure http.certificate http.key http.version http.keep_alive http.max_answer values seed",
	"real engines turn them into the outcome and the time of a request, which the simulated target decides": "data.* " +
		"checks.* http.redirect* http.retries http.connections",
	"the reference model checks these time limits, and run_limits.go sets them for outages": "deadline extension* " +
		"queue_wait result_wait stuck windows.drift_tolerance windows.maximum_age",
	"simulated workers run no Go functions, and never lack sockets": "function thresholds.no_resources",
}

// A key or a figure that is never drawn is never compared with the target's log.
func TestJobFilesHaveTheWholeGrammar(t *testing.T) {
	w := &writer{drawn: map[string]bool{}}
	for seed := range uint64(200) {
		var file *JobFile
		check.Execute(check.Settings{Name: "draw", Chooser: choice.NewSeeded(seed)}, func(r *check.Run) {
			file = NewJobFile(r, []string{"dc-a", "dc-b"}, 2, 16*time.Second)
			file.HasTwin, file.HasSequel, file.HasLogin = seed%2 == 0, seed%3 == 0, seed%5 == 0
			file.Widen(r, nil, true)
		})
		file.Thresholds[0].Aborts = file.Thresholds[0].Figure == errorCount && file.Thresholds[0].Operator == ""
		text := w.file(file)
		read, err := jobfile.Parse("job.yaml", []byte(text))
		require.NoError(t, err, text)
		spec, thresholds := file.Job()
		for i := range read.Spec.Workflows {
			read.Spec.Workflows[i].Engine = "scripted"
			read.Spec.Workflows[i].Plan.Seed = min(read.Spec.Workflows[i].Plan.Seed, 7)
		}
		require.Equal(t, read.Thresholds, thresholds, text)
		require.Equal(t, read.Spec, spec, text)
	}
	var excused []string
	for _, patterns := range notDrawn {
		excused = append(excused, strings.Fields(patterns)...)
	}
	for _, name := range slices.Concat(jobfile.Keys(), jobfile.Figures()) {
		isExcused := slices.ContainsFunc(excused, func(pattern string) bool {
			matches, _ := path.Match(pattern, name)
			return matches
		})
		assert.NotEqual(t, isExcused, w.drawn[name], "%s must be either drawn, or listed in notDrawn", name)
	}
}

// writer writes job files, and records their keys and figures.
type writer struct{ drawn map[string]bool }

// keys returns keys of a group with their values, as in a flow mapping. It leaves out those with a zero value.
func (w *writer) keys(group string, pairs ...any) string {
	var all []string
	for pair := range slices.Chunk(pairs, 2) {
		if text := fmt.Sprint(pair[1]); !slices.Contains([]string{"", "0", "0s", "false", "[]", "0s..0s"}, text) {
			w.drawn[group+fmt.Sprint(pair[0])] = true
			all = append(all, fmt.Sprint(pair[0], ": ", text))
		}
	}
	return strings.Join(all, ", ")
}

func list[T any](items []T, text func(T) string) string {
	var all []string
	for _, item := range items {
		all = append(all, text(item))
	}
	return "[" + strings.Join(all, ", ") + "]"
}

func only(is bool, text string) string { return map[bool]string{true: text}[is] }

func (w *writer) file(f *JobFile) string {
	spec, _ := f.Job()
	limits := []any{"send_lag_p99", f.MaxDelay, "unwindowed", only(f.AllowsHoles, "100%"),
		"require", list(f.Thresholds, func(t Threshold) string {
			w.drawn[t.Figure.Name] = true
			return "'" + t.String() + "'"
		})}
	for name, share := range f.Limits {
		limits = append(limits, name, fmt.Sprint(100*share, "%"))
	}
	job := []any{"name", "j", "target", "http://shop", "datacenters", list(f.Datacenters, strings.TrimSpace),
		"warm_up", f.WarmUp, "windows", "{" + w.keys("windows.", "size", f.Window) + "}",
		"thresholds", "{" + w.keys("thresholds.", limits...) + "}", "accept_lost", spec.AcceptLost,
		"lost_workers", spec.LostWorkers, "priority", spec.Priority, "share_target", spec.ShareTarget,
		"workflows", list(spec.Workflows, w.workflow)}
	if f.IsShared {
		job = append(job, planKeys(spec.Workflows[0].Plan)...)
	}
	return "{" + w.keys("", job...) + "}"
}

func (w *writer) workflow(s protocol.WorkflowSpec) string {
	request, plan, steps := Steps(&s.Target)[0].Target, planKeys(s.Plan), ""
	if len(s.Plan.Shares) > 0 {
		plan = []any{"weight", s.Plan.Shares[0].Width}
	}
	if s.Target.Iteration != nil {
		steps = list(s.Target.Iteration.Steps, func(s load.Step) string {
			return "{" + w.keys("", "name", s.Name, "pause", pause(s.Pause, s.Spread), "once", s.Once && s.Every == 0,
				"every", s.Every, "tags", tags(s.Tags)) + "}"
		})
	}
	http := w.keys("http.", "url", "'"+request.URL+"'", "timeout", request.Timeout)
	return "{" + w.keys("", append(plan, "name", s.Name, "cores", s.Cores, "after", s.After, "tags", tags(s.Tags),
		"http", "{"+http+"}", "steps", steps,
		"provide", only(s.Name == "login", "{token: {header: X-Token}}"))...) + "}"
}

func planKeys(p load.Plan) []any {
	stages := list(p.Stages, func(s load.Stage) string {
		return fmt.Sprintf("'%d..%d%s:%v'", s.From, s.To, only(!p.Closed, "/s"), s.For)
	})
	switch {
	case p.Closed:
		return []any{"users", stages, "pause", pause(p.Pause, p.Spread), "iterations", p.Iterations}
	case len(p.Stages) > 0:
		return []any{"stages", stages}
	}
	return []any{"rate", p.Rate, "duration", p.Duration, "arrivals", only(p.Seed != 0, "poisson")}
}

func pause(mean time.Duration, s load.Spread) string {
	return fmt.Sprint(mean-s.Width, "..", mean+s.Width)
}

func tags(all []load.Tag) string {
	if len(all) == 0 {
		return ""
	}
	return "{team: " + all[0].Value + "}"
}
