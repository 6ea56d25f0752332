package loadcmd

import (
	"fmt"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/live"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// progress prints a running job as plain lines: one per second while load is sent, and one for each event that the
// user may need to know.
type progress struct {
	console    *commandIO
	job        string
	timeSeries *series.Recorder // the job's time series

	mu          sync.Mutex // guards the fields below, which the subscription's task and the ticking goroutine use
	status      protocol.JobStatus
	at          time.Time // when status arrived; zero before the first status
	began       time.Time // when the job was accepted
	state       string    // the last state printed
	since       time.Time // when the state last changed
	workflows   map[string]protocol.WorkflowState
	lost        int           // how many of status.Degraded, the descriptions of what the job has lost, were printed
	sent        uint64        // the number of sent requests, as last printed
	elapsed     time.Duration // the job's time in the last printed line
	recent      stats.Sketch  // response times of the windows since that line
	recentCount uint64        // responses in the windows since that line
	silent      bool          // the gate's silence was printed
	refusal     func() error  // why the gate refuses to continue for now; nil if not known
}

func newProgress(c *commandIO, job string, course *series.Recorder) *progress {
	return &progress{
		console: c, job: job, timeSeries: course,
		workflows: map[string]protocol.WorkflowState{},
	}
}

// accepted returns when the gate accepted the job, by this machine's clock.
func (p *progress) accepted() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.began
}

func (p *progress) callbacks() client.Callbacks {
	return client.Callbacks{
		Status:  func(s protocol.JobStatus) { p.update(s, time.Now()) },
		Windows: p.windows,
		Gap: func(g protocol.Gap) {
			p.console.sayf("%d reports of the gate were lost on the way: the times shown are of the rest\n",
				g.To-g.From+1)
		},
	}
}

// start prints a line every second, until stop is called. silence returns how long the gate has been silent.
func (p *progress) start(silence func() time.Duration) (stop func()) {
	ended, end := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		resized := time.NewTicker(100 * time.Millisecond)
		defer resized.Stop()
		for {
			select {
			case <-end:
				return
			case <-resized.C:
				if p.console.screen != nil {
					p.console.screen.Resized()
				}
			case now := <-ticker.C:
				p.tick(now, silence())
				p.draw(now, silence())
			}
		}
	}()
	return func() {
		close(end)
		<-ended
	}
}

// windows collects what the next line shows. A late revision of a window is counted again in the line, but not in
// the result.
func (p *progress) windows(windows []stats.Window) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range windows {
		for j := range windows[i].Parts {
			requests := windows[i].Parts[j].Tally.InRequests()
			responses := series.Responses(&requests)
			if responses+requests.Counts.Unknown > 0 { // Refused connections would look like fast responses.
				p.recent.Merge(&requests.Measures.Latency)
			}
			p.recentCount += responses
		}
	}
}

// update records a new status, and prints changes that the lines do not show.
func (p *progress) update(s protocol.JobStatus, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.at.IsZero() {
		p.since, p.began = now, now.Add(-s.Elapsed)
		if s.State < protocol.JobRunning {
			p.console.sayf("job %s starting\n", p.job)
		} else {
			p.state = outcome.State(s)
			p.console.sayf("%s\n", p.state)
		}
	}
	if outcome.State(s) != outcome.State(p.status) {
		p.since = now
	}
	for _, text := range s.Degraded[min(p.lost, len(s.Degraded)):] {
		p.console.sayf("%s\n", results.OneLine(text))
	}
	for _, line := range outcome.ChangeLines(s.Changes[min(len(p.status.Changes), len(s.Changes)):]) {
		p.console.sayf("%s\n", line)
	}
	for _, w := range s.Workflows {
		if len(s.Workflows) > 1 && w.State.Ended() && w.State != p.workflows[w.Name] {
			p.console.sayf("%s\n", outcome.Workflow(w))
		}
		p.workflows[w.Name] = w.State
	}
	if p.status.Deadline > 0 && s.Deadline > p.status.Deadline {
		p.console.sayf("the deadline was extended by %v, to %v\n", s.Deadline-p.status.Deadline, s.Deadline)
	}
	p.status, p.at, p.lost = s, now, len(s.Degraded)
}

// When the gate has been silent for staleAfter, figures are not printed, because they would seem new. The silence is
// reported only after silentFor, because a gate with nothing to report responds only to the client's poll, every 5 s.
const (
	staleAfter = 2 * time.Second
	silentFor  = 7 * time.Second
)

// tick prints the job's state at now.
func (p *progress) tick(now time.Time, silence time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if silent := silence >= silentFor; silent != p.silent {
		p.silent = silent
		if silent {
			p.console.sayf("%s\n", p.whySilent(silence))
		} else {
			p.console.sayf("the gate responds again\n")
		}
	}
	if p.at.IsZero() || silence >= staleAfter {
		return
	}
	running := p.status.State == protocol.JobRunning
	if p.console.screen != nil {
		return // the screen shows what the lines below would print
	}
	if running || p.recent.Count() > 0 {
		p.line(p.status.Elapsed + now.Sub(p.at))
	}
	// The other states usually last for an instant. If one lasts longer, the user is shown what the job waits for.
	state := outcome.State(p.status)
	if !running && !p.status.State.Terminal() && state != p.state && now.Sub(p.since) >= time.Second {
		p.state = state
		p.console.sayf("%s\n", state)
	}
}

func (p *progress) whySilent(silence time.Duration) string {
	if p.refusal != nil {
		if err := p.refusal(); err != nil {
			return fmt.Sprintf("the gate cannot continue at the moment: %s; still trying", role.Reason(err))
		}
	}
	return fmt.Sprintf("no response from the gate for %v; still trying", silence.Round(time.Second))
}

// draw shows the job on the screen, if there is one.
func (p *progress) draw(now time.Time, silence time.Duration) {
	if p.console.screen == nil {
		return
	}
	p.mu.Lock()
	view := live.View{Name: p.console.title + p.console.titleSuffix, Status: p.status, Silence: silence}
	if !p.at.IsZero() {
		view.Elapsed = p.status.Elapsed + now.Sub(p.at)
	}
	p.mu.Unlock()
	view.Series = p.timeSeries.Series()
	p.console.screen.Show(view.Lines)
}

// lineFormat has the columns of the lines. With a few failed requests, they fit 80 columns.
const lineFormat = "%7s %22s %8s %10s %7s %7s  %s\n"

// line prints how much was sent, and the responses since the last line.
func (p *progress) line(elapsed time.Duration) {
	counts, _, _ := p.status.InRequests()
	sent, rate, answered, p50, p99 := max(p.sent, counts.Started, counts.Sent()), "", "", "", ""
	if p.elapsed == 0 {
		p.console.sayf(lineFormat, "time", "sent", "rate", "responses", "p50", "p99", "errors")
	} else if elapsed > p.elapsed {
		seconds := (elapsed - p.elapsed).Seconds()
		rate = fmt.Sprintf("%.0f/s", float64(sent-p.sent)/seconds)
		answered = fmt.Sprintf("%.0f/s", float64(p.recentCount)/seconds)
	}
	if p.recent.Count() > 0 {
		p50, p99 = outcome.Duration(p.recent.Quantile(0.5)), outcome.Duration(p.recent.Quantile(0.99))
	}
	p.console.sayf(lineFormat, fmt.Sprintf("%.1fs", elapsed.Seconds()), outcome.Sent(p.status), rate, answered,
		p50, p99, outcome.Errors(p.status))
	p.sent, p.elapsed, p.recentCount = sent, elapsed, 0
	p.recent.Reset()
}
