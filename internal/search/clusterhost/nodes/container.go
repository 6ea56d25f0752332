package nodes

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/dockerapi"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// DockerPort is where a test finds the simulated Docker on its localhost. It is not Docker's own port, at which a child
// process might find a real engine.
const DockerPort = 12375

// container is the additional state of a node that the test has started through Docker.
type container struct {
	program control.Request // program starts the server. The node has a copy only while the container is up.
	// InSetup says that the server has had no real query since it was started; see noteRequest.
	inSetup    bool
	stopping   bool           // stopping says that the test has asked the container to end.
	outputRead int64          // outputRead is the offset up to which the simulated Docker has read the output.
	onReady    func(at int64) // onReady is called when the setup ends. It is nil in a run without faults.
	onExit     func()         // onExit is called when the container's program has exited.
}

// dockerClient is the network peer from which a server gets the connections of commands that run in its own container.
var dockerClient = &node{Endpoint: &network.Endpoint{Name: "docker", Address: hostAddress}}

// Refusal is a request of a test that the simulated Docker has refused.
type Refusal struct {
	What string        // "the image mongo:8"
	At   time.Duration // At counts from the start of the run. It is 0 if the time is not known.
}

func (l *LocalRun) refuse(what dockerapi.Refusal, at time.Duration) {
	if !slices.ContainsFunc(l.Refused, func(r Refusal) bool { return r.What == string(what) }) {
		l.Refused = append(l.Refused, Refusal{string(what), at})
	}
}

func (r *Run) hasDocker() bool { return r.Local != nil && r.Local.images != nil }

// isExemptFromFaults reports whether a node gets no faults because the test is setting it up, has paused it, or is
// stopping it.
func (n *node) isExemptFromFaults() bool {
	return n.container != nil && (n.container.inSetup || n.container.stopping || n.pausedByTest)
}

// noteRequest ends the setup phase of a container at its first real query; logins and migrations do not count. Faults
// begin only when the first container is past its setup, because most tests are much shorter than their setup.
func (ct *container) noteRequest(p dbwire.Protocol, setup *dbwire.Setup, f frame, inTransaction bool) {
	if ct != nil && ct.inSetup && ct.onReady != nil && p.EndsSetup(setup, f.Data, inTransaction) {
		ct.inSetup = false
		ct.onReady(f.At)
	}
}
