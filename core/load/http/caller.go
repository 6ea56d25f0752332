package http

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// This file has the parts of a Call that only users' own Go code needs: cancelling it, and reading its response as a
// stream.

// watched is a carrier, the connection or HTTP/2 stream of a request, that is aborted when a Call.Context ends.
type watched struct {
	carrier
	stop func() bool
}

func abortOnCancel(ctx context.Context, c carrier) carrier {
	return watched{c, context.AfterFunc(ctx, c.abort)}
}

// release implements carrier. If the context has already aborted the carrier, the response does not count as whole.
func (w watched) release(whole bool, to *load.Sample) { w.carrier.release(w.stop() && whole, to) }

func (a *Answer) isGivenUp() bool { return a.ctx != nil && a.ctx.Err() != nil }

// givenUp returns the failure of a request whose Call.Context has ended. written means that part of the request was
// written to the network.
func givenUp(err error, written bool) *failure {
	f := &failure{outcome: stats.Unknown, cause: causeGivenUp, err: err, written: written}
	if errors.Is(err, context.DeadlineExceeded) {
		f.cause = load.CauseTimeout
	}
	return f
}

// detached is a connection that is handed to the user's code once the header of a response is read, so that this code
// can read the rest as a stream.
type detached struct {
	on      *connection
	body    io.Reader
	timeout time.Duration // the timeout of each read; 0 after status 101, when another protocol follows
	closed  sync.Once
}

// detachStream returns the Answer.Stream of a response over HTTP/1.1 whose header was read.
func detachStream(from carrier, body io.Reader, timeout time.Duration, got *Answer) *detached {
	if w, is := from.(watched); is {
		w.stop()
		from = w.carrier
	}
	d := &detached{on: from.(*connection), body: body, timeout: timeout}
	if got.Status == http.StatusSwitchingProtocols {
		d.body, d.timeout = d.on.reader, 0
	}
	d.on.finishWriting()
	d.on.tcp.addBytesTo(&got.Sample)  // adds the transferred bytes to the sample
	_ = d.on.SetDeadline(time.Time{}) // an error will show when reading
	return d
}

// Read implements io.Reader.
func (d *detached) Read(b []byte) (int, error) {
	if d.timeout > 0 {
		_ = d.on.SetReadDeadline(time.Now().Add(d.timeout))
	}
	return d.body.Read(b)
}

// Write implements io.Writer.
func (d *detached) Write(b []byte) (int, error) { return d.on.Write(b) }

// Close implements io.Closer. Any goroutine may call it.
func (d *detached) Close() error {
	d.closed.Do(func() { d.on.release(false, &load.Sample{}) })
	return nil
}
