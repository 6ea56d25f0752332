// Package handshake lets the command and the library find out whether they are compatible. A module requires one
// version of the packages sim/cluster and sim/ops, and another version of the command may search its tests.
//
// The library calls Announce, which refuses a command that is too old. The command calls Check, which refuses a library
// that is too new. Neither adds a scheduling point to a run, so failure files keep their schedules. A library that is
// too old is refused before the build, by package overlay.
//
//simvet:outside it talks to the process that has started this one
package handshake

import (
	"errors"
	"strconv"

	"github.com/windtunnel/windtunnel/internal/abi/records"
)

// protocol is the version of what the library and the command say to each other. Raise it if an earlier command would
// give a wrong verdict with this library.
const protocol = 2

const remedy = "install the command in the version of the library: " +
	"go install github.com/windtunnel/windtunnel/cmd/windtunnel@VERSION, with the VERSION in go.mod"

// ErrOldCommand means that the command cannot judge the tests of this library.
var ErrOldCommand = errors.New("the command windtunnel predates the library of this module; " + remedy)

// Announce tells the command the protocol of the library. Call it only in a process that the command has started, and
// fail the test with the error.
func Announce() error {
	if !records.Supported() {
		return ErrOldCommand
	}
	records.Protocol.Send(strconv.Itoa(protocol), "")
	return nil
}

// Check returns ErrOldCommand if the library of a process has announced a protocol that this command does not know.
func Check(log records.Log) error {
	announced, ok := log.First(records.Protocol)
	if !ok {
		return nil
	}
	if number, err := strconv.Atoi(announced.Name); err != nil || number > protocol {
		return ErrOldCommand
	}
	return nil
}
