package checks

import (
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func listen() {
	listener, err := net.Listen("tcp", ":80")
	for err == nil {
		_, err = listener.Accept()
	}
	panic(err)
}

func dial() error {
	conn, err := net.DialTimeout("tcp", "a:80", time.Second)
	if err == nil {
		conn.Close()
	}
	return err
}

func start(t *testing.T) (*cluster.Cluster, *cluster.Node) {
	c := cluster.New(t)
	a := c.StartFunc("a", listen)
	c.Eventually("it listens", time.Second, dial)
	return c, a
}

func TestHolds(t *testing.T) {
	c, _ := start(t)
	c.Always("it answers", dial)
	began := time.Now()
	c.Eventually("time passes", time.Second, func() error {
		if time.Since(began) < time.Second {
			return errors.New("not yet")
		}
		return nil
	})
}

func TestAlways(t *testing.T) {
	c, a := start(t)
	c.Always("it answers", dial)
	time.Sleep(time.Second)
	a.Kill()
	time.Sleep(time.Second)
	a.Restart()
	t.Error("a later failure")
}

func TestEventually(t *testing.T) {
	c, _ := start(t)
	c.Eventually("it \"ends\"", time.Minute, func() error { return fmt.Errorf("two\nlines") })
	panic("the test continues")
}

// race has one moment at which a late goroutine matters.
func race() {
	for second := range 5 {
		var sold atomic.Int32
		for range 2 {
			go func() {
				if sold.Load() == 0 && sold.Add(1) > 1 && second == 2 {
					assert.Unreachable("it is sold twice")
				}
			}()
		}
		time.Sleep(time.Second)
	}
}

func TestRace(t *testing.T) {
	cluster.New(t).StartFunc("a", race)
	time.Sleep(4 * time.Second)
}
