package generate

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
	"github.com/windtunnel/windtunnel/sim/check"
)

// JobFile is a job as a user writes it.
type JobFile struct {
	Rate             int // requests a second
	Duration, WarmUp time.Duration
	Window           time.Duration
	Datacenters      []string
	Cores            int
	Thresholds       []Threshold
	// AllowsHoles says that any share of the requests may be missing in the time series.
	AllowsHoles bool
	MaxDelay    time.Duration // send_lag_p99
	HasSteps    bool          // each user logs in, and pays if that has succeeded
	HasSequel   bool          // a short, similar workflow runs after the first
	HasTwin     bool          // another one runs beside the first, on as many cores
}

// Threshold is a condition of a job file.
type Threshold struct {
	Figure     Figure
	Datacenter string  // empty for all datacenters
	Limit      float64 // a maximum, but a minimum for Requests
	Aborts     bool    // crossing the threshold aborts the job, from AbortAfter on
	OfLastStep bool    // the threshold applies only to the last step of a job with steps
}

// Figure is what a threshold limits. Shares are in percent, and times in milliseconds.
type Figure string

// The figures, by their names in a job file.
const (
	Errors    Figure = "errors"
	ErrorRate Figure = "error_rate"
	Requests  Figure = "requests"
	Slowest   Figure = "max"
	Mean      Figure = "mean"
	P95       Figure = "p95"
)

// AbortAfter is how long the load runs after the warm-up before a threshold aborts it.
const AbortAfter = 2 * time.Second

// RequestTimeout is how long a request of a JobFile waits for its response.
const RequestTimeout = time.Second

// NewJobFile draws a job with one to three thresholds, of which none aborts.
func NewJobFile(run *check.Run, datacenters []string, cores int, duration time.Duration) *JobFile {
	const ms = time.Millisecond
	f := &JobFile{
		Rate: 4 * cores * len(datacenters), Duration: duration, Datacenters: datacenters, Cores: cores,
		WarmUp:      check.Draw(run, "the warm-up", 4*time.Second, 0, 2300*ms, duration/2),
		Window:      check.Draw(run, "a window", time.Second, time.Second, 250*ms, 100*ms),
		AllowsHoles: check.Draw(run, "the series may have holes", true, true, false),
		MaxDelay:    10 * time.Second,
	}
	f.WarmUp = min(f.WarmUp, duration/2)
	if duration > 24*time.Second { // Many small windows would only cost CPU time.
		f.Window = max(f.Window, 250*ms)
	}
	most := float64(0.8 * float64(f.Rate) * (duration - f.WarmUp).Seconds())
	for n := range check.Draw(run, "thresholds", 1, 2, 3) {
		label := fmt.Sprintf("threshold %d", n+1)
		t := check.Draw(run, label, Threshold{Figure: Errors, Limit: 1}, Threshold{Figure: Errors, Limit: 20},
			Threshold{Figure: ErrorRate, Limit: 1}, Threshold{Figure: Requests, Limit: float64(int(most))},
			Threshold{Figure: Slowest, Limit: 500}, Threshold{Figure: Mean, Limit: 25},
			Threshold{Figure: P95, Limit: 500})
		if t.Figure != Requests && check.Draw(run, label+" is of one datacenter", false, false, true) {
			t.Datacenter = datacenters[0]
		}
		f.Thresholds = append(f.Thresholds, t)
	}
	return f
}

func (t Threshold) condition() threshold.Condition {
	c := threshold.Condition{
		Name: string(t.Figure), Operator: "<", Selector: t.Datacenter, Of: threshold.Part{Datacenter: t.Datacenter},
	}
	unit, scale := "ms", float64(time.Millisecond)
	switch t.Figure {
	case Errors:
		c.Figure, unit, scale = threshold.Errors, "", 1
	case Requests:
		c.Figure, c.Operator, unit, scale = threshold.Requests, ">", "", 1
	case ErrorRate:
		c.Figure, unit, scale = threshold.ErrorRate, "%", 0.01
	case Mean:
		c.Figure = threshold.Mean
	case Slowest:
		c.Quantile = 1
	case P95:
		c.Quantile = 0.95
	}
	if t.Datacenter != "" {
		c.Name += "{" + t.Datacenter + "}"
	}
	if t.OfLastStep {
		c.Name, c.Selector, c.Of.Step = c.Name+"{step:pay}", "step:pay", "pay"
	}
	if t.Aborts {
		c.Abort, c.After = true, AbortAfter
	}
	c.Bound, c.Limit = fmt.Sprintf("%s %v%s", c.Operator, t.Limit, unit), float64(t.Limit*scale)
	return c
}

// String returns the threshold as a job file has it.
func (t Threshold) String() string {
	c := t.condition()
	if t.Aborts {
		return fmt.Sprintf("%s %s or abort after %v", c.Name, c.Bound, c.After)
	}
	return c.Name + " " + c.Bound
}

// shortDuration is how long a sequel or a twin lasts.
const shortDuration = 4 * time.Second

// LoadDuration returns how long the job's workflows last together.
func (f *JobFile) LoadDuration() time.Duration {
	if f.HasSequel {
		return f.Duration + shortDuration
	}
	return f.Duration
}

// Job returns what the command reads from the file, without the library that parses it.
func (f *JobFile) Job() (protocol.JobSpec, threshold.Set) {
	spec := protocol.JobSpec{
		Name: "j", Datacenters: f.Datacenters, Windows: stats.DefaultConfig(),
		Workflows: []protocol.WorkflowSpec{{
			Name: "wf", Engine: "scripted", Cores: uint32(f.Cores),
			Plan:   load.Plan{Rate: load.PerSecond(uint64(f.Rate)), Duration: f.Duration},
			Target: load.Target{Method: "GET", URL: "http://shop/", Timeout: RequestTimeout},
		}},
	}
	spec.Windows.Size = f.Window
	if first := &spec.Workflows[0]; f.HasSteps {
		first.Target.Iteration = &load.Iteration{
			Steps: []load.Step{{Name: "login", Target: first.Target}, {Name: "pay", Target: first.Target}},
		}
	}
	short := spec.Workflows[0]
	short.Plan.Duration = shortDuration
	if f.HasTwin {
		short.Name = "twin"
		spec.Workflows = append(spec.Workflows, short)
	}
	if f.HasSequel {
		short.Name, short.After = "sequel", []string{spec.Workflows[0].Name}
		spec.Workflows = append(spec.Workflows, short)
	}
	set := threshold.Set{
		Unwindowed: 0.01, WorkerLost: 0.01, NoResources: 0.01, NotStarted: 0.01, Failed: 1,
		SendLagP99: f.MaxDelay, WarmUp: f.WarmUp,
		Stated: map[string]bool{"send_lag_p99": true, "require": true},
	}
	if f.AllowsHoles {
		set.Unwindowed, set.Stated["unwindowed"] = 1, true
	}
	for _, t := range f.Thresholds {
		set.Conditions = append(set.Conditions, t.condition())
	}
	return spec, set
}
