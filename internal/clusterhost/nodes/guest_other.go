//go:build !linux

package nodes

import (
	"errors"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

type guestNode struct{}

func (*cluster) actOnGuest(control.Request) (control.Reply, error) {
	return control.Reply{}, errors.ErrUnsupported
}

func isInstalledProgram(name, folder string) bool { return false }

func (*cluster) bootGuest(*node) error             { return errors.ErrUnsupported }
func (*cluster) noteDeparture(*node, frame, int64) {}
func (*cluster) freeGuest(*node)                   {}
