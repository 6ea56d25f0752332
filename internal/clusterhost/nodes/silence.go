package nodes

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A test is silent while it has no timer and nothing is on its way to it. If nothing else can happen in the cluster,
// that is a deadlock. While other nodes have timers, nobody can know whether one of them will ever wake the test, so
// the wait is limited. The limit is on the work of the host, since that is what a wait costs, and not on real time, so
// that a run repeats.
const (
	minSilence = 10 * time.Minute     // A shorter silence is never endless, whatever it costs.
	maxSilence = 366 * 24 * time.Hour // A longer one always is. That keeps the clocks from overflowing.
	// maxSilentSteps is how many steps a silence may take beyond minSilence. That is a few seconds of CPU time.
	maxSilentSteps = 200_000
	// stepsPerProcess is the cost of starting a process, in steps.
	stepsPerProcess = 500
)

// silence follows the wait of a test that has been silent for more than minSilence.
type silence struct {
	began       int64  // began is when the test last ran.
	workBefore  uint64 // workBefore is the work that the run had done when the silence reached minSilence.
	explanation string // explanation is set when the wait has been judged to be endless.
}

// isTestStuck reports whether the test waits for ever. first is when a node runs next, and next is when the host acts.
func (c *cluster) isTestStuck(first, next int64) bool {
	at := min(first, next)
	switch {
	case at == never:
		return true
	case c.test.due() != never || at-c.test.ran <= int64(minSilence) || c.awaitsTimeout(c.test):
		return false
	case c.hasSecondModel():
		return first < next
	}
	work := c.step + stepsPerProcess*uint64(len(c.results))
	if c.silence.began != c.test.ran {
		c.silence = silence{began: c.test.ran, workBefore: work}
	}
	return at-c.test.ran > int64(maxSilence) || work-c.silence.workBefore > maxSilentSteps
}

// endStuckTest makes the runtime of the test report a deadlock. at is when something would happen next in the cluster.
func (c *cluster) endStuckTest(at int64) {
	if c.silence.explanation == "" && !c.hasSecondModel() { // Older failures keep their message and their key.
		c.silence.explanation = c.explainSilence(at)
	}
	c.test.process.memory.Value.Stuck = 1
	c.grant(c.test, c.now)
	c.await(c.test)
	c.route(c.test)
}

// explainSilence says what a stuck test waits for, and which limit has ended its wait.
func (c *cluster) explainSilence(at int64) string {
	const remedy = "if the wait is correct, give it a timeout: a test with a pending timer has no such limit"
	awaited := c.awaitedByTest()
	waited := time.Duration(max(c.now-c.test.ran, 0)).Round(time.Second)
	switch {
	case at == never:
		return fmt.Sprintf("the test waits for %s, and no node has a timer or a message left", awaited)
	case at-c.test.ran > int64(maxSilence):
		return fmt.Sprintf("the test waits for %s, and nothing reaches it within the limit of %d days\n%s",
			awaited, maxSilence/(24*time.Hour), remedy)
	}
	return fmt.Sprintf("the test has waited for %s for %v of virtual time, while its nodes kept running\n"+
		"the limit is %v, and then %d steps of the cluster\n%s", awaited, waited, minSilence, maxSilentSteps, remedy)
}

// awaitedByTest names what could wake the test: the programs that it waits for, and the peers of its connections.
func (c *cluster) awaitedByTest() string {
	var awaited []string
	conns := c.connsOf(c.test)
	for _, n := range c.nodes {
		if len(n.waiting) > 0 {
			awaited = append(awaited, "the exit of the program on "+n.name)
		}
		if slices.ContainsFunc(conns, func(conn *connection) bool {
			_, peer := conn.ends(c.test)
			return peer.node == n
		}) {
			awaited = append(awaited, "data from "+n.name)
		}
	}
	if len(awaited) == 0 {
		return "its own goroutines or a new connection"
	}
	return strings.Join(awaited, " or ")
}
