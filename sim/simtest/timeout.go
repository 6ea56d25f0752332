package simtest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// errTimeout is the cause of the end of a searchContext.
var errTimeout = errors.New("go test -timeout ends the process soon")

// searchContext returns a context that ends before go test -timeout expires and the process panics. It leaves a tenth
// of the remaining time, and at most a minute, for reports.
func searchContext(t testing.TB) (context.Context, context.CancelFunc) {
	var deadline time.Time
	if test, ok := t.(*testing.T); ok { // A fuzz target does not know its deadline.
		deadline, _ = test.Deadline()
	}
	if deadline.IsZero() {
		return context.WithCancel(t.Context())
	}
	end := deadline.Add(-min(time.Until(deadline)/10, time.Minute))
	return context.WithDeadlineCause(t.Context(), end, errTimeout)
}

// timeoutFailures describes a search that ended early because of go test -timeout: it ran fewer schedules than it was
// asked for. It returns nil for any other search.
func timeoutFailures(ctx context.Context, ran, wanted int) []string {
	if !errors.Is(context.Cause(ctx), errTimeout) || ran >= wanted {
		return nil
	}
	return []string{fmt.Sprintf("%d of %d schedules ran, and none failed, until the time of go test -timeout was "+
		"nearly over: run fewer (-sim.seeds, Options.For), or raise -timeout\n", ran, wanted)}
}
