package load

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/load/datafile"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/errno"
)

// Causes that this package sets itself.
const (
	causeCompleted   = "completed"
	causePanic       = "the function panicked"
	causeTimeout     = "timeout of the function, outside of user.HTTP"
	causeStepTimeout = "timeout of the step, outside of user.HTTP"
	causeNoRow       = "no row of the data file is left"
	causeAbandoned   = "the function ended before the answer"
)

// engine is a load.Engine that runs a function for each arrival.
type engine struct {
	function Function
	files    datafile.Folder
}

// Run implements load.Engine.
func (e engine) Run(ctx context.Context, env core.Env, a load.Assignment, to load.Recorder) error {
	if err := a.Validate(); err != nil {
		return err
	}
	template := User{base: a.Target.URL, env: env}
	recorder, _ := to.(load.RequestRecorder)
	explains, _ := to.(load.ExchangeRecorder)
	iteration := a.Target.Iteration
	var table datafile.Rows
	if iteration != nil && !iteration.Rows.IsZero() {
		opened, err := datafile.Open(&iteration.Rows, e.files)
		if err != nil {
			return err
		}
		defer opened.Close()
		table = opened
	}
	settings := newSettings(a.Target, a.InFlight())
	defer settings.connections.CloseIdleConnections()
	// Not a child of ctx: iterations in flight when ctx ends still get the drain time.
	flying, abandon := context.WithCancel(context.Background())
	defer abandon()
	var sessions []session
	var usual pace
	if a.Plan.Closed {
		sessions = make([]session, a.Plan.Users())
	}
	return arrivals.Run(ctx, env, a, to, func(arrival arrivals.Arrival) {
		user, own := template, &session{}
		if a.Plan.Closed {
			own = &sessions[arrival.User]
		}
		user.Iteration, user.State = arrival.Number, own.state
		if recorder != nil {
			user.requests = &requests{env: env, to: recorder, explains: explains, checks: &settings.checks}
		}
		if table != nil {
			cause := causeNoRow
			if row, ok := iteration.Rows.Row(arrival.Number); ok {
				read, err := table.Row(row)
				user.row, cause = &read, ""
				if err != nil {
					cause = firstLine(err)
				}
			}
			if cause != "" {
				now := env.Now()
				user.requests.done(to, load.Sample{
					Planned: arrival.Planned, Sent: now, End: now, Outcome: stats.Failed, Cause: cause,
				})
				arrival.PauseAfter(time.Second) // there is nothing else to do for this user
				return
			}
		}
		if own.jar == nil {
			own.jar = newJar()
		}
		running, end := context.WithCancel(flying)
		defer end()
		user.HTTP = settings.newClient(&bound{running, settings, settings.headersOf(&user), user.requests}, own.jar)
		sample := e.iterate(running, &user, a.Target.Timeout)
		own.state, sample.Planned = user.State, arrival.Planned
		user.requests.done(to, sample)
		if a.Plan.Closed {
			arrival.PauseAfter(usual.pauseAfter(sample.Outcome, sample.End.Sub(sample.Sent)))
		}
	}, abandon)
}

// iterate runs the function for a user, and returns how it ended.
func (e engine) iterate(ctx context.Context, user *User, timeout time.Duration) load.Sample {
	limited := newLimit(ctx, timeout)
	defer limited.timer.Stop()
	if user.requests != nil {
		user.requests.limit = limited
	}
	sample := load.Sample{Sent: user.env.Now()}
	err := e.call(limited, user)
	sample.End = user.env.Now()
	judge(limited.expiring, err, &sample)
	return sample
}

// session is what a user of a closed plan keeps from one iteration to the next.
type session struct {
	jar   http.CookieJar
	state any
}

var errPanic = errors.New(causePanic)

// errGone is the error of a function that has called runtime.Goexit, as FailNow of Go's tests does.
var errGone = errors.New("the function ended its goroutine")

// call runs the function and turns a panic into an error. It uses a new goroutine, which runtime.Goexit may end.
func (e engine) call(ctx context.Context, user *User) error {
	ended := make(chan error, 1)
	go func() {
		err := errGone
		defer func() {
			if value := recover(); value != nil {
				err = fmt.Errorf("%w: %v", errPanic, value)
			}
			ended <- err
		}()
		err = e.function(ctx, user)
	}()
	return <-ended
}

// judge records how a function, a step or a request ended.
func judge(ctx context.Context, err error, sample *load.Sample) {
	var refused *url.Error
	var system syscall.Errno
	sample.Outcome, sample.Err = stats.Failed, err
	if errors.As(err, &refused) {
		sample.Err = refused.Err // the URL may have secrets
	}
	switch {
	case err == nil:
		sample.Outcome, sample.Cause = stats.OK, causeCompleted
	case errors.Is(err, timeoutError{}):
		sample.Outcome, sample.Cause = stats.Unknown, load.CauseTimeout
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		sample.Outcome, sample.Cause = stats.Unknown, causeTimeout
	case ctx.Err() != nil:
		sample.Outcome, sample.Cause = stats.Interrupted, load.CauseStopped
	case errors.Is(err, errPanic):
		sample.Cause = causePanic
	case errors.As(err, &system): // omit the addresses, so that equal errors count as one cause
		sample.Cause = errno.Text(system)
	case refused != nil:
		sample.Cause = firstLine(refused.Err)
	default:
		sample.Cause = firstLine(err)
	}
}

// firstLine returns the text under which an error is counted.
func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	if len(line) > stats.MaxCauseName {
		line = strings.ToValidUTF8(line[:stats.MaxCauseName], "")
	}
	if line == "" {
		return "an error without a text"
	}
	return line
}
