package depot

import (
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/cluster"
	"github.com/windtunnel/windtunnel/sim/ops"
)

func addTwice() int32 {
	var s Stock
	var adding sync.WaitGroup
	adding.Go(s.Add)
	adding.Go(s.Add)
	adding.Wait()
	return s.Count()
}

func atLeast(t *testing.T, got, want int32) {
	if got < want {
		t.Fatalf("got %d, want at least %d", got, want)
	}
}

func TestPasses(t *testing.T) { atLeast(t, addTwice(), 1) }

func TestSkips(t *testing.T) { t.Skip("no scanner") }

func TestCheck(t *testing.T) { atLeast(t, addTwice(), 2) }

func TestAssertion(t *testing.T) { assert.Always(addTwice() == 2, "no parcel is lost") }

func TestType(t *testing.T) {
	ops.Check(t, func() *Door { return &Door{closed: make(chan struct{})} }, (*Door).Close)
}

func TestCluster(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("numbers", Serve).WaitForPort(80)
	c.Disturb(cluster.PowerCuts)
	var last, number int32
	for range 20 {
		time.Sleep(time.Second)
		conn, err := net.DialTimeout("tcp", "numbers:80", time.Second)
		if err != nil {
			continue
		}
		conn.SetDeadline(time.Now().Add(time.Second))
		if _, err := fmt.Fscanln(conn, &number); err == nil {
			atLeast(t, number, last+1)
			last = number
		}
		conn.Close()
	}
}
