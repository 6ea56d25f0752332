package equivalence

import "github.com/windtunnel/windtunnel/internal/abi/control"

// Reporter is a test that decides by itself what a verdict means for it. The checks of package sim/cluster call Report
// in place of failing the test. The groups of `windtunnel races` are such tests.
type Reporter interface {
	// Report gets each verdict, with the lines that a failure would have.
	Report(v Verdict, description string)
	// StandIns returns the nodes whose calls are compared, and patterns for the HOST/PATH of calls that are not.
	StandIns() (hosts, ignored []string)
	Ordering() Ordering
	// AreCopies reports whether the requests are interchangeable, so that one serial run stands for all their orders.
	AreCopies() bool
	// Control returns the further comparison that a run needs after it has passed.
	Control() Control
	// BeginSerial precedes each start of the service for a serial run. number counts the earlier runs of its order.
	BeginSerial(c Control, number int)
	// Judge takes the place of Report if a cluster runs many orders. random is Check.RandomPlaces.
	Judge(v Verdict, random []string) control.Judgement
}

// A Control is a further set of serial runs. It shows a bug that the ordinary ones share, or do not look for.
type Control string

// The controls.
const (
	NoControl Control = ""
	// OneInstance starts only one instance of the service, so that the serial runs have no race between two workers.
	OneInstance Control = "one instance"
	// SentTwice compares the calls of a request with its calls when it is sent twice, as after a lost response. It has
	// no faults, after which a correct service may have to repeat a call.
	SentTwice Control = "sent twice"
)

// Ordering says who decides the order of the statements in a run.
type Ordering string

// The orderings.
const (
	Unordered  Ordering = ""     // random delays
	OneOrder   Ordering = "one"  // the host
	ManyOrders Ordering = "many" // the host, again and again from the same data
	// ManyGroups is ManyOrders for one group after another. The serial runs take place in the same cluster.
	ManyGroups Ordering = "groups"
	// RandomGroups is ManyGroups with random delays in place of orders.
	RandomGroups Ordering = "random"
)
