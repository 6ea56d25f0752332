// Package servers checks unmodified releases of third-party servers. go.mod lists them as tools.
package servers

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

var names = []string{"a", "b", "c"}

// service is a client of servers that store texts.
type service struct {
	prepare func(context.Context) error // succeeds when the servers are ready
	write   func(ctx context.Context, text string) error
	read    func(context.Context) ([]string, error)
}

// keepsWrites writes while machines lose power and are partitioned. At the end, all machines lose power at once. Each
// acknowledged write must still be there afterwards.
func keepsWrites(t *testing.T, c *cluster.Cluster, nodes []*cluster.Node, s service) {
	retry(t, "do not start", s.prepare)
	c.Disturb(cluster.PowerCuts, cluster.Partitions)
	var acknowledged []string
	write := func() {
		text := fmt.Sprintf("write %02d", len(acknowledged))
		retry(t, "take no more writes", func(ctx context.Context) error { return s.write(ctx, text) })
		acknowledged = append(acknowledged, text)
	}
	for range 20 {
		write()
		time.Sleep(200 * time.Millisecond)
	}
	c.Calm() // ends all faults
	write()
	cutAllPower(nodes)
	var found []string
	retry(t, "cannot be read", func(ctx context.Context) (err error) {
		found, err = s.read(ctx)
		return err
	})
	lost := slices.DeleteFunc(acknowledged, func(text string) bool { return slices.Contains(found, text) })
	if len(lost) > 0 {
		fail(t, "lose acknowledged writes", fmt.Sprintf("%q", lost))
	}
}

// cutAllPower cuts the power of all nodes, and then starts them again.
func cutAllPower(nodes []*cluster.Node) {
	for _, n := range nodes {
		n.PowerOff()
	}
	for _, n := range nodes {
		n.Restart()
	}
}

const (
	callTimeout = 3 * time.Second
	patience    = 3 * time.Minute // much longer than any fault
)

// retry calls a function until it succeeds. If it never does, the test fails. verdict completes the sentence "the
// servers ..." in the failure's message.
func retry(t *testing.T, verdict string, call func(context.Context) error) {
	t.Helper()
	var err error
	for began := time.Now(); time.Since(began) < patience; time.Sleep(500 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
		err = call(ctx)
		cancel()
		if err == nil {
			return
		}
	}
	fail(t, verdict, fmt.Sprintf("after %v: %v", patience, err))
}

// fail ends the test as a broken invariant does, so that verdict becomes the key of the failure. The benchmark's table
// counts failures by that key.
func fail(t *testing.T, verdict, details string) {
	t.Helper()
	message := "the servers " + verdict + ": " + details
	records.Broken.Send(verdict, message)
	t.Fatal(message)
}
