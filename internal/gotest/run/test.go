package run

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/internal/gotest/cover"
)

// Test is one test of a package, with the settings that all of its runs share.
type Test struct {
	Package gotest.Package
	Name    string     // "TestX", or "TestX/sub" with a pattern for its subtests
	Args    []string   // for the test binary
	Outside bool       // connections to other machines are allowed
	With    *Localhost // nil if it has no servers there
	// LongDelays says that a wrong result counts even if it needs a delay until a timer fires.
	LongDelays bool
	Profile

	NodePrograms *nodes.Programs      // builds the programs that it starts on nodes
	Assertions   *assertions.Binaries // nil if the assertions of its programs are not judged
	Cover        *cover.Counters      // gets the blocks that its runs reach; nil if its code has no counters
	Plans        *Plans               // gets the plans of its search; if nil, they are forgotten when that ends
}

// Profile is what is known about a test from its baseline or from a failure file, and the limits that follow.
type Profile struct {
	Timeout time.Duration // of real time
	Points  uint64        // how often its goroutines synchronise in a run without delays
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
