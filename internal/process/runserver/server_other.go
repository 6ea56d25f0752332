//go:build !linux

package runserver

import (
	"context"
	"errors"
	"time"
)

// server cannot be started on this system.
type server struct{ stopped StoppedError }

func (*server) start(context.Context, Request) error { return errors.ErrUnsupported }

func (*server) run(context.Context, Request, time.Duration) (Response, error) {
	return Response{}, errors.ErrUnsupported
}

func (*server) close() {}

func (*server) cleanUp() (ok bool) { return false }
