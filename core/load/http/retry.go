package http

import (
	"net/http"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
)

// retry resends a failed request up to load.Target.Retries times, with backoff. got then has the response of the last
// attempt, and the time and traffic of all attempts.
func (c *Client) retry(call *Call, got *Answer) {
	for n := range call.Request.target.Retries {
		// isGivenUp reports that the request's context has ended.
		if !got.mayRetry() || got.isGivenUp() || !c.sleep(c.firstRetry<<n) {
			return
		}
		failed := *got
		got.Outcome, got.Reason, got.Cause, got.Err = 0, 0, "", nil
		got.redirects, got.lastRedirect = nil, nil
		if c.exchange(call, got) {
			got.checks.judge(got)
		}
		if got.Outcome == stats.NotSent { // an earlier attempt was sent, so report that attempt's outcome
			got.Outcome, got.Reason, got.Cause, got.Err = failed.Outcome, failed.Reason, failed.Cause, failed.Err
			got.Status, got.Header, got.Body = failed.Status, failed.Header, failed.Body
			got.head, got.Whole, got.Answered = failed.head, failed.Whole, failed.Answered
			return
		}
		got.Resent++
	}
}

// mayRetry reports whether a client may retry: the target did not respond, or its status reports a temporary failure.
func (a *Answer) mayRetry() bool {
	switch a.Outcome {
	case stats.Unknown:
		return true
	case stats.Failed:
		return a.Status == 0 || slices.Contains([]int{
			http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
		}, a.Status)
	}
	return false
}

// sleep waits for d. It returns false if the load is stopped meanwhile.
func (c *Client) sleep(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-c.ctx.Done():
		return false
	}
}
