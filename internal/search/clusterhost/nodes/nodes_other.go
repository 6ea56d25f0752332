//go:build !linux

package nodes

import (
	"context"
	"errors"
	"os"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// Clusters run only on Linux. The stubs in this file let the package compile on other systems; the files for Linux
// document the real declarations.
var errNoLinux = errors.New("clusters need Linux")

type link struct{ others [2]*os.File }

func newLink() (*link, error) { return nil, errNoLinux }

func (*link) run()       {}
func (*link) wait() bool { return false }
func (*link) stop()      {}
func (*link) close()     {}

// affinity does nothing where clusters do not run.
type affinity struct{}

func newAffinity() *affinity             { return nil }
func (*affinity) pin()                   {}
func (*affinity) unpin()                 {}
func (*affinity) pinProcess(*os.Process) {}
func (*affinity) release()               {}

type guestNode struct{}

func (*controller) actOnGuest(control.Request) (control.Reply, error) {
	return control.Reply{}, errors.ErrUnsupported
}

func hasTransaction(string) bool { return false }

func isInstalledProgram(name, folder string) bool { return false }

func (*cluster) launchGuest(*node, *process) error { return errors.ErrUnsupported }
func (*node) noteDeparture(frame, int64)           {}
func (*node) freeGuest() error                     { return nil }

type (
	snapshot struct{}
	images   struct{}
	docker   struct{}
)

// RunSetupIfAsked does nothing here.
func RunSetupIfAsked() {}

// PrepareLocal needs Linux.
func PrepareLocal(context.Context, []LocalServer, bool, Setup) (*Local, error) {
	return nil, errors.New("simulated servers need Linux")
}

func (*cluster) startLocal(LocalServer) error     { return errors.ErrUnsupported }
func (*controller) serveDocker(*node, frame) bool { return false }
func (*controller) closeDocker()                  {}

// Notices returns nothing here.
func (*Local) Notices() []string { return nil }
