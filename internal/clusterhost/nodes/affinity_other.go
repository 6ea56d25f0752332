//go:build !linux

package nodes

import "os"

// affinity does nothing where clusters do not run.
type affinity struct{}

func newAffinity() *affinity             { return nil }
func (*affinity) pin()                   {}
func (*affinity) unpin()                 {}
func (*affinity) pinProcess(*os.Process) {}
func (*affinity) release()               {}
