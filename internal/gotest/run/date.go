package run

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest/message"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// withPresentDate returns the test with runs that begin now, as a certificate of today needs. Their time of day does
// not vary, because that certificate may be valid for only an hour. It is ok if a control run without delays then does
// not have a failure that it had before. Installed servers keep the date for which their data was prepared.
func (t Test) withPresentDate(ctx context.Context, before *explore.Failure) (_ Test, ok bool) {
	if t.With != nil {
		return t, false
	}
	t.begins = time.Now().UTC().Truncate(time.Second).Add(time.Second)
	r, err := t.Run(ctx, Options{})
	return t, err == nil && !failsAlike(r.Failure, before)
}

// withValidDate returns the test for the replay of a failure. The recorded date holds unless it makes the test fail in
// another way, as it does once the certificate has been renewed. probe is the failure of a run without delays, or nil.
func (t Test) withValidDate(ctx context.Context, probe, recorded *explore.Failure) Test {
	if t.begins.IsZero() || probe == nil || failsAlike(probe, recorded) {
		return t
	}
	if dated, ok := t.withPresentDate(ctx, probe); ok {
		return dated
	}
	return t
}

// failsAlike reports whether a failure, which may be nil, has the key and the wording of another.
func failsAlike(f, other *explore.Failure) bool {
	return f != nil && f.Key == other.Key && !message.Of(f.Message).Differs(message.Of(other.Message))
}
