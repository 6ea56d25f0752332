package load

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/core/load"
	loadhttp "github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/core/load/steps"
	"github.com/windtunnel/windtunnel/core/stats"
)

// roundTripper is the http.RoundTripper that is bound to one iteration, which is one call of the load test's Go
// function. It sends and checks each request with the client that job files use, and abandons the request when the
// iteration ends. That includes requests without the iteration's context, as from HTTP.Get.
type roundTripper struct {
	iteration context.Context
	settings  settings
	client    *loadhttp.Client
	owner     uint32 // the number of the user whose own connections are used; see loadhttp.Call.User
	requests  *requests
}

// newClient returns the HTTP client that the function finds in the field User.HTTP.
func (b *roundTripper) newClient(jar http.CookieJar) *http.Client {
	return &http.Client{Transport: b, Jar: jar, CheckRedirect: func(next *http.Request, via []*http.Request) error {
		err := b.settings.checkRedirect(next, via)
		if err != nil {
			b.requests.refuse(next.Response, err)
		}
		return err
	}}
}

// RoundTrip implements http.RoundTripper.
func (b *roundTripper) RoundTrip(r *http.Request) (*http.Response, error) {
	target, invalid := b.settings.target(r)
	own := withoutStartingTimeout(r.Context()) // using this context does not start the function's timeout
	if err := cmp.Or(own.Err(), b.iteration.Err()); err != nil {
		return nil, err
	}
	e, call := b.requests.start(r.Response, &target)
	if e == nil {
		return nil, context.Canceled
	}
	ctx, cancel := context.WithCancel(own)
	stop := context.AfterFunc(b.iteration, cancel)
	release := sync.OnceFunc(func() {
		stop()
		cancel()
		b.requests.inFlight.Done()
	})
	call.Context, call.User, call.Stream = ctx, b.owner, b.settings.isStream(r)
	answer := b.send(call, target, invalid)
	if answer.Outcome == stats.Unknown && errors.Is(own.Err(), context.DeadlineExceeded) {
		answer.Cause = load.CauseTimeout
	}
	response := responseOf(&answer, r)
	b.requests.answered(e, &answer, response)
	switch {
	case response == nil:
		release()
		return nil, &requestError{answer.Cause, answer.Err}
	case answer.Stream != nil:
		s := &stream{answer.Stream, release}
		context.AfterFunc(ctx, func() { _ = s.Close() })
		response.Body = s
		b.requests.limit.restart() // restarts the timeout: the function may go on to use another protocol
	default:
		release()
	}
	return response, nil
}

// send sends a request. If invalid is not nil, or the request cannot be built, it returns a failed sample instead.
func (b *roundTripper) send(call loadhttp.Call, target load.Target, invalid error) (answer loadhttp.Answer) {
	if invalid == nil {
		call.Request, invalid = loadhttp.NewRequest(target)
	}
	if invalid == nil {
		return b.client.Do(call)
	}
	if field, is := errors.AsType[*load.FieldError](invalid); is && field.Field == "url" {
		invalid = errors.New("the URL must have " + field.Want) // do not quote the URL, which may have secrets
	}
	now := b.requests.env.Now()
	answer.Sample = load.Sample{
		Planned: call.Planned, Sent: now, End: now, Outcome: stats.Failed, Cause: steps.CauseInvalid, Err: invalid,
	}
	return answer
}

var errPartOfBody = errors.New("the body is cut off, longer than http.max_answer, or cannot be decompressed")

// responseOf returns the response to a request, or nil if it has none.
func responseOf(a *loadhttp.Answer, r *http.Request) *http.Response {
	if !a.Answered {
		return nil
	}
	response := &http.Response{
		Status: fmt.Sprint(a.Status, " ", http.StatusText(a.Status)), StatusCode: a.Status, Header: a.Header.Clone(),
		Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, ContentLength: -1, Request: r,
	}
	if a.IsHTTP2 {
		response.Proto, response.ProtoMajor, response.ProtoMinor = "HTTP/2.0", 2, 0
	}
	body, isWhole := a.Body, a.Whole
	// As with net/http, a function that asks for an encoding itself gets the body as it has arrived.
	if len(body) > 0 && a.Header.Get("Content-Encoding") != "" && r.Header.Get("Accept-Encoding") == "" {
		body = a.Decoded()
		isWhole, response.Uncompressed = body != nil, true
		response.Header.Del("Content-Encoding")
		response.Header.Del("Content-Length")
	}
	response.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body), failingReader{}))
	if isWhole {
		response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	}
	if r.Method == http.MethodHead {
		_, _ = fmt.Sscan(a.Header.Get("Content-Length"), &response.ContentLength) // it may be missing
	}
	return response
}

// failingReader fails each read. It follows the part of a body that was received, if the rest is missing.
type failingReader struct{}

func (failingReader) Read([]byte) (int, error) { return 0, errPartOfBody }

// stream is the body of a streamed response. It is not read in advance, and its request is in flight until Close.
type stream struct {
	io.ReadWriteCloser
	release func()
}

// Close implements io.Closer.
func (s *stream) Close() error {
	defer s.release()
	return s.ReadWriteCloser.Close()
}

// requestError says why a request has no response.
type requestError struct {
	cause string
	err   error // may be nil
}

func (e *requestError) Error() string {
	if e.err == nil {
		return e.cause
	}
	return e.cause + ": " + e.err.Error()
}

func (e *requestError) Unwrap() error { return e.err }

// Timeout lets url.Error report a timeout.
func (e *requestError) Timeout() bool { return strings.HasPrefix(e.cause, "timeout") }

// Is makes a timeout match context.DeadlineExceeded.
func (e *requestError) Is(target error) bool {
	return e.Timeout() && target == context.DeadlineExceeded
}
