//go:build !linux

package nodes

import (
	"context"
	"errors"
)

type snapshot struct{}

// RunSetupIfAsked does nothing here.
func RunSetupIfAsked() {}

// PrepareLocal needs Linux.
func PrepareLocal(context.Context, []LocalServer, Setup) (*Local, error) {
	return nil, errors.New("simulated servers need Linux")
}

func (*cluster) startLocal(LocalServer) error { return errors.ErrUnsupported }
