package rpc

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// RetryPolicy configures how calls are repeated until they get a response. It bounds one call and the waits between
// calls: the maximum wait doubles from First to Most, and each wait is drawn uniformly between zero and that maximum
// (full jitter, after Marc Brooker's "Exponential Backoff And Jitter", AWS 2015), so that many callers that fail
// together do not retry together. A caller that was refused with a RemoteError.RetryAfter waits at least that long.
type RetryPolicy struct {
	Timeout time.Duration // time limit of one call
	First   time.Duration // the maximum of the first wait; over 0
	Most    time.Duration // the longest wait, at which doubling ends; at least First
}

// shortTimeout is the timeout of the first call in a rare branch.
const shortTimeout = 10 * time.Millisecond

// Wait returns the wait after the given number of failed calls, 1 or more.
func (p RetryPolicy) Wait(random *rand.Rand, failed int) time.Duration {
	maxWait := p.First
	for n := 1; n < failed && maxWait < p.Most; n++ {
		maxWait *= 2
	}
	return time.Duration(random.Int64N(int64(min(maxWait, p.Most)) + 1))
}

// Call repeats a call until it gets a response, and returns the last call's error: nil, or a refusal for which
// IsPermanent is true. After any other failure it passes the number of failed calls to the function again, and returns
// the failure if that function returns false. When ctx ends during a wait, it returns the last failure.
//
// Repeat only calls that are harmless when they are handled twice: an error does not show whether a call that timed
// out was handled.
func (p RetryPolicy) Call(ctx context.Context, env core.Env, call func(context.Context) error,
	again func(failed int) bool) error {
	for failed := 1; ; failed++ {
		timeout := p.Timeout
		if failed == 1 && env.Rare("retry/short-first-timeout") {
			timeout = min(shortTimeout, timeout)
		}
		timed, cancel := WithTimeout(env, ctx, timeout)
		err := call(timed)
		cancel()
		if err == nil || IsPermanent(err) || !again(failed) {
			return err
		}
		wait := p.Wait(env.Rand(), failed)
		if failed == 1 && env.Rare("retry/at-once") {
			wait = 0
		}
		wait = max(wait, retryAfter(err))
		if env.Sleep(ctx, wait) != nil {
			return err
		}
	}
}

// IsPermanent reports whether a retry is pointless: the peer refused, so that the request certainly had no effect
// (Code.Definite), and not because it was busy or standing by.
func IsPermanent(err error) bool {
	var answer *RemoteError
	return errors.As(err, &answer) && answer.Code.Definite() && answer.Code != Busy && answer.Code != StandBy
}
