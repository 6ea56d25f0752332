package run

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/assertions"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/cover"
)

// Test is one test of a package, with the settings that all of its runs share.
type Test struct {
	Package gotest.Package
	Name    string     // "TestX", or "TestX/sub" with a pattern for its subtests
	Args    []string   // The test binary gets these arguments.
	Outside bool       // connections to other machines are allowed
	With    *Localhost // With is nil if the test has no servers on localhost.
	// Service is set for a group of windtunnel races. The programs that it starts then have the servers of With.
	Service *Service
	// LongDelays says that a wrong result counts even if it needs a delay until a timer fires.
	LongDelays bool
	Profile

	NodePrograms *nodes.Programs      // It builds the programs that the test starts on nodes.
	Assertions   *assertions.Binaries // If it is nil, assertions are not judged.
	Cover        *cover.Counters      // It gets the blocks that runs reach, and may be nil.
	Plans        *Plans               // It keeps the plans of the search beyond its end, and may be nil.
	Shared       *SharedResults       // If it is nil, each run computes them again.
}

// Profile is what is known about a test from its baseline or from a failure file, and the limits that follow.
type Profile struct {
	Timeout time.Duration // A run may take this much real time.
	Points  uint64        // Its goroutines synchronise this often in a run without delays.
	// MaxSteps is how often goroutines may be picked to run before the test counts as one that does not end; 0: no
	// limit.
	MaxSteps uint64
	// EndsAll says that a goroutine that is left when the test has ended is a failure.
	EndsAll  bool
	Programs bool // it generates programs by package sim/ops; its name may have one, as in "TestPool/Put;Close"
	Cluster  bool // it starts nodes by package sim/cluster

	servers bool // some of its nodes run installed servers
	model   model
}

// ScenarioName returns the name of the test as a scenario.
func (t Test) ScenarioName() string { return t.Package.Path + "." + t.Name }

// Pattern returns the value of -test.run that selects the test.
func (t Test) Pattern() string { return gotest.PatternOf(t.Name) }
