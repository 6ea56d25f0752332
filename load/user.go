package load

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
)

// Function is what one user does in one iteration. Many iterations run at once, each with a user of its own.
//
// ctx ends when the load is stopped. It also ends a call of another protocol: a wait on ctx that lasts for the
// workflow's timeout before the function or step uses User.HTTP or another step. Each request of User.HTTP has that
// timeout, too. User.Pause and the time between requests and steps are not limited by it.
//
// With a fixed number of users, an error does not make a user faster. The user then waits until the iteration has
// lasted as long as the successful ones on average, or for one second while none has succeeded.
type Function func(ctx context.Context, user *User) error

// User is the user of an iteration. Only the goroutine of the iteration may use it. With a rate, each iteration has a
// new user. With a fixed number of users, each user keeps its State and its cookies between iterations.
type User struct {
	// Iteration is the number of the iteration over all workers, from 0. No other iteration of the workflow has it.
	Iteration uint64
	// HTTP is a client with a cookie jar of its own. All users share the connections. After a redirect to another
	// scheme, host or port, it does not send headers like Authorization. The workflow's settings of connections apply
	// to it, as do its headers, its timeout and its checks of status, headers and time.
	HTTP *http.Client
	// State is what the user's last iteration has left here, such as the token of a login. It is nil in the first one.
	State any

	base     string
	row      *rows.Row // nil without a data file
	env      core.Env
	requests *requests // nil if they are not counted
}

// URL returns the job's target with a path: "/cart".
func (u *User) URL(path string) string {
	return strings.TrimSuffix(u.base, "/") + "/" + strings.TrimPrefix(path, "/")
}

// Value returns the value of a column in this user's row of the job's data file, or "" if there is none.
func (u *User) Value(column string) string {
	if u.row == nil {
		return ""
	}
	value, _ := u.row.Value(column)
	return value
}

// Step runs a part of the iteration, and counts it under a name, with response times and causes of its own. It returns
// what do returns. The step counts as failed if do returns an error, or one of its requests fails. A workflow may have
// up to 32 names.
func (u *User) Step(ctx context.Context, name string, do func(ctx context.Context) error) error {
	if u.requests == nil {
		return do(ctx)
	}
	start, wasExpired := u.env.Now(), u.requests.limit.hasExpired()
	before, pausedBefore := u.requests.soFar()
	u.requests.limit.restart()
	err := do(ctx)
	u.requests.limit.suspend()
	_, paused := u.requests.soFar()
	sample := load.Sample{Planned: start, Sent: start, End: max(u.env.Now().Add(pausedBefore-paused), start)}
	judge(withoutConsulting(ctx), err, &sample)
	if sample.Cause == causeTimeout && !wasExpired {
		sample.Cause = causeStepTimeout
	}
	u.requests.step(name, before, sample)
	return err
}

// Pause lets the user think for d. The pause counts in the time of the iteration, but in no timeout and no response
// time, also inside a step. If ctx ends earlier, Pause returns its error.
func (u *User) Pause(ctx context.Context, d time.Duration) error {
	if u.requests != nil {
		defer u.requests.beginPause(max(d, 0))()
	}
	ctx = withoutConsulting(ctx)
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Try runs one iteration of a function against a target, like "http://127.0.0.1:8080", without a cluster and without
// counting it: for tests of the function.
func Try(ctx context.Context, target string, function Function) error {
	settings := newSettings(load.Target{URL: target}, 0)
	defer settings.connections.CloseIdleConnections()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	user := &User{base: target, HTTP: settings.newClient(&bound{iteration: ctx, settings: settings}, newJar())}
	return engine{function: function}.call(ctx, user)
}
