package loadcmd

import (
	"context"
	secure "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/version"
	"github.com/windtunnel/windtunnel/internal/loadtest/criteria"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/live"
	"github.com/windtunnel/windtunnel/internal/loadtest/otlp"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
)

// watchConfig is what watch needs to know about a job.
type watchConfig struct {
	criteria.Criteria
	// follow opens the session of the job, and calls begin before the session receives anything.
	follow func(begin func(*client.Session)) *client.Session
	// cancelled is called if the user interrupts the command, or when the job must not continue; why is empty for an
	// interrupt. It may also wait for the result.
	cancelled func(s *client.Session, why string) (protocol.JobResult, error)

	step    *stepView   // nil unless the job is a step of a search
	control web.Control // of the page's buttons; nil: it has none
}

// viewFlags are the flags of the commands that show a job until its end.
type viewFlags struct {
	Out    string        `help:"Write the result as JSON to this file; - for standard output." placeholder:"FILE"`
	HTML   string        `help:"Write the result as an HTML report; - for standard output." placeholder:"FILE"`
	Web    string        `help:"Show the job at this address in a browser, too: PORT or HOST:PORT." placeholder:"ADDR"`
	Lines  bool          `help:"Show progress as lines, as without a terminal."`
	Settle time.Duration `help:"How long to wait for what is missing in an incomplete result." default:"3s"`

	Markdown string `help:"Write a report in Markdown to this file." placeholder:"FILE"`
	CSV      string `name:"csv" help:"Write a table for spreadsheets: a row for each second." placeholder:"FILE"`
	// WINDTUNNEL_JUNIT names the report of sim, and WINDTUNNEL_JSON turns on the JSON of status and sim.
	JUnit string `name:"junit" env:"-" help:"Write a JUnit file with a test for each threshold." placeholder:"FILE"`
	JSON  string `name:"json" env:"-" help:"Write the rows of --csv as JSON, one object a line." placeholder:"FILE"`

	OTLP string `name:"otlp" help:"Send metrics to this OpenTelemetry collector." placeholder:"URL"`

	ShowFailures bool `help:"Show the first failed requests of each cause, with their responses."`
	Verbose      bool `short:"v" help:"Show failed requests, all phases, and what is behind the result."`
	Logs         bool `env:"-" help:"Show the logs of the nodes that this command runs."`
}

func (v *viewFlags) check() error {
	if v.Settle < 0 || v.Settle > time.Hour {
		return fmt.Errorf("--settle is %v, must be 0s to 1h", v.Settle)
	}
	if strings.ContainsAny(v.JSON, "{[") && json.Valid([]byte(v.JSON)) {
		return errors.New("--json names a file to write: send a body with -d, which recognizes JSON")
	}
	if v.Web != "" {
		if err := remote.CheckAddress("--web", web.Address(v.Web)); err != nil {
			return err
		}
	}
	if v.OTLP != "" {
		_, err := otlp.FromEnvironment(os.Getenv, v.OTLP)
		return err
	}
	return nil
}

// export sends the job's metrics to an OpenTelemetry collector until stop, if --otlp or the environment asks for it.
func (v *viewFlags) export(
	c *commandIO, s *client.Session, recorder *series.Recorder, plan []results.Plan,
) (stop func()) {
	config, err := otlp.FromEnvironment(os.Getenv, v.OTLP)
	if err != nil { // of a variable that is meant for many programs
		c.Problem(fmt.Errorf("metrics are not exported: %w", err))
	}
	if config == nil {
		return func() {}
	}
	return otlp.Start(*config, otlp.Job{
		ID: s.Job(), Name: c.title, Version: version.String(), Started: time.Now(), Counted: recorder.Totals,
		Tags: func(workflow, step string) map[string]string { return results.TagsOf(plan, workflow, step) },
	}, c.Problem).Stop
}

// openScreen shows the job in place if the output is a terminal. All other output appears above it, until close.
func (v *viewFlags) openScreen(c *commandIO, title string) (close func()) {
	c.title = title
	if v.Lines || c.Terminal == nil {
		return func() {}
	}
	c.screen = live.NewScreen(c.Terminal, c.Out)
	if c.screen != nil {
		c.Out, c.Err = c.screen.Above(c.Out), c.screen.Above(c.Err)
	}
	return c.closeScreen
}

// openWeb starts the page of the job, if --web is given.
func (v *viewFlags) openWeb(c *commandIO, name string) (close func(), err error) {
	if v.Web == "" {
		return func() {}, nil
	}
	beginning := &results.Document{Name: name, State: "STARTING"}
	c.page = web.NewPage(web.Result(func() *results.Document { return beginning }))
	server, err := web.Start(web.Address(v.Web), c.page)
	if err != nil {
		return nil, remote.StartFailure(err)
	}
	c.WarnIfOpen(web.Address(v.Web))
	c.Printf("see %s\n", server.URL())
	c.site = server
	return server.Stop, nil
}

// allowChanges gives the page its buttons. They act in the name of this client, so they need a key, unless all who
// reach the page could send the gate the same request.
func (c *commandIO) allowChanges(control web.Control) {
	key := ""
	if control != nil && (c.TLS != nil || !c.site.IsLoopback()) {
		key = secure.Text()
		c.Printf("with buttons that change the load: %s#%s\n", c.site.URL(), key)
	}
	c.page.Allow(control, key)
}

func (c *commandIO) closeScreen() {
	if c.screen != nil {
		c.screen.Close()
	}
}

// ending is the end of a job as the command reports it.
type ending struct {
	outcome.Ending
	unwritten []error // why files could not be written
	crashed   error   // of nodes in this process: a bug in windtunnel, whatever the result is
}

// watch shows a job until its result has arrived, and returns it. If there will be none, because the gate is gone
// or was restarted, or the user does not want to wait, it returns what is known, with the reason as the message.
func (v *viewFlags) watch(c *commandIO, gate core.Address, w watchConfig) (end ending, err error) {
	recorder := series.New(w.Recording)
	var view *progress
	s := w.follow(func(s *client.Session) {
		view = newProgress(c, s.Job(), recorder)
		if _, err = s.Subscribe("progress", view.callbacks()); err == nil {
			_, err = s.Subscribe("series", recorder.Callbacks())
		}
		if err == nil && w.step != nil {
			_, err = s.Subscribe("step", client.Callbacks{Windows: w.step.windows})
		}
	})
	if err != nil {
		return end, exitcode.With(exitcode.NotStarted, err)
	}
	defer v.export(c, s, recorder, w.Plan)()
	if c.page != nil {
		c.allowChanges(w.control)
		c.page.Follow(w.step.on(criteria.StateOf(s, c.title, protocol.JobStatus{}, time.Time{}, w.Plan, recorder)))
	}
	view.refusal = s.Refusal
	stop := view.start(s.Silent)
	ctx, abort := context.WithCancelCause(c.Ctx)
	defer abort(nil)
	go abortWhenCrossed(ctx, abort, w.Thresholds, recorder)
	result, err := s.Wait(ctx)
	if err != nil && ctx.Err() != nil {
		var crossed *crossing
		if errors.As(context.Cause(ctx), &crossed) {
			end.Aborted = &crossed.Threshold
			result, err = w.cancelled(s, crossed.Error())
		} else {
			end.Interrupted = true
			result, err = w.cancelled(s, "")
		}
	}
	stop()
	answered := s.Books().Pushes > 0
	switch {
	case errors.Is(err, rpc.NotFound) && !answered, errors.Is(err, rpc.Invalid):
		return end, exitcode.With(exitcode.Usage, remote.GateFailure(gate, err))
	case err != nil && !answered && !end.Interrupted:
		return end, exitcode.With(exitcode.NotStarted, remote.GateFailure(gate, err))
	case err != nil:
		result = s.ResultSoFar()
		result.Message, result.Causes = remote.GateFailure(gate, err).Error(), s.Books().Status.Causes
	default:
		result = v.awaitComplete(c, s, view, result)
	}
	if err == nil {
		select {
		case <-recorder.Ended():
		case <-time.After(maxSeriesWait):
		case <-c.StopNow.Done():
		}
	}
	end.Result, end.Status, end.Started = &result, s.Books().Status, view.accepted()
	end.Course, end.Windtunnel, end.WarmUp, end.Plan = recorder, version.String(), w.Thresholds.WarmUp, w.Plan
	end.Judge(w.Thresholds)
	return end, nil
}

// crossing is why a job was aborted.
type crossing struct{ results.Threshold }

func (c *crossing) Error() string {
	return fmt.Sprintf("%s is %s, must be %s", c.Name, c.Seen, c.Limit)
}

// abortWhenCrossed calls abort as soon as a condition that aborts the job does not hold.
func abortWhenCrossed(
	ctx context.Context, abort context.CancelCauseFunc, t jobfile.Thresholds, course *series.Recorder,
) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-ticker.C:
			if crossed := outcome.Violated(t, course); crossed != nil {
				abort(&crossing{*crossed})
			}
		}
	}
}

// maxSeriesWait bounds the wait for the last points of the series: they may still be in its queue when the result is
// known, or the result came before the recorder was subscribed.
const maxSeriesWait = 2 * time.Second

// awaitComplete waits up to v.Settle for what is missing in an incomplete result.
func (v *viewFlags) awaitComplete(
	c *commandIO, s *client.Session, view *progress, result protocol.JobResult,
) protocol.JobResult {
	parent := c.Ctx
	if parent.Err() != nil {
		parent = c.StopNow
	}
	ctx, cancel := context.WithTimeout(parent, v.Settle)
	defer cancel()
	for result.Books.Incomplete(result.State == protocol.JobPartial) {
		select {
		case <-ctx.Done():
			return result
		case <-view.revised:
			result, _ = s.Wait(ctx) // there is a result, so Wait returns the newest at once
		}
	}
	return result
}

// finish shows the result, writes it, and returns its exit code. A file that could not be written changes the exit
// code only if the run passed, because other codes are more important.
func (v *viewFlags) finish(c *commandIO, end ending) error {
	document := end.Document()
	end.unwritten = append(end.unwritten, v.write(c, document)...) // first, since showing the summary may block
	c.closeScreen()
	c.sayf("\n%s", end.Summary(v.Verbose))
	switch {
	case v.ShowFailures:
		c.Printf("%s", outcome.Failures(document, document.Failures))
	case v.Verbose:
		c.Printf("%s", outcome.Failures(document, document.FirstFailures()))
	case len(document.Failures) > 0:
		c.Printf("\n  --show-failures prints failed requests with their responses\n")
	}
	code := end.ExitCode()
	for _, err := range end.unwritten {
		c.Problem(err)
		if code == exitcode.OK {
			code = exitcode.NotWritten
		}
	}
	if end.crashed != nil {
		return exitcode.With(exitcode.Crashed, end.crashed)
	}
	if code != exitcode.OK {
		return exitcode.With(code, nil)
	}
	return nil
}
