package rpchttp

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// NewClient returns a client whose timeout is on the clock of env, so that it also ends in a World. Like
// [http.Client].Timeout, it covers a request with its redirects and the reading of its response, and 0 means none.
//
// transport is a [Transport], or on a real node any other, such as [http.DefaultTransport].
func NewClient(env core.Env, transport http.RoundTripper, timeout time.Duration) *http.Client {
	if timeout > 0 {
		transport = timedTransport{env, transport, timeout}
	}
	return &http.Client{Transport: transport}
}

type timedTransport struct {
	env     core.Env
	next    http.RoundTripper
	timeout time.Duration
}

// RoundTrip implements [http.RoundTripper].
func (t timedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	timeout := t.timeout
	if redirect := request.Response; redirect != nil {
		timeout, _ = rpc.Left(t.env, redirect.Request.Context())
	}
	ctx, cancel := rpc.WithTimeout(t.env, request.Context(), timeout)
	request = request.WithContext(ctx)
	response, err := t.next.RoundTrip(request)
	if err != nil {
		cancel()
		return nil, markTimeout(err)
	}
	response.Request, response.Body = request, timedBody{response.Body, cancel}
	return response, nil
}

// timedBody releases the timer of its request when it is closed.
type timedBody struct {
	io.ReadCloser
	cancel context.CancelFunc
}

// Close implements [io.Closer].
func (b timedBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}

// markTimeout lets url.Error.Timeout recognize a timeout, because that method does not unwrap errors.
func markTimeout(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return timeoutError{err}
	}
	return err
}

type timeoutError struct{ error }

// Timeout returns true.
func (timeoutError) Timeout() bool { return true }

// Unwrap returns the cause.
func (e timeoutError) Unwrap() error { return e.error }
