package tickets

import (
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// buy checks nothing itself.
func buy(t *testing.T, flag string, fault cluster.Fault) {
	c := cluster.New(t)
	c.Start("shop", "./cmd/tickets", flag)
	time.Sleep(time.Second)
	c.Disturb(fault)
	client, latest := http.Client{Timeout: time.Second}, 0
	for range 10 {
		if answer, err := client.Get(fmt.Sprint("http://shop/", latest)); err == nil {
			fmt.Fscan(answer.Body, &latest)
			answer.Body.Close()
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func TestOurs(t *testing.T)       { buy(t, "-sync=false", cluster.PowerCuts) }
func TestAntithesis(t *testing.T) { buy(t, "-sdk", cluster.PowerCuts) }
func TestSynced(t *testing.T)     { buy(t, "-sync", cluster.PowerCuts) }
func TestFullDisk(t *testing.T)   { buy(t, "-sync", cluster.FullDisks) }

func TestWithoutCluster(t *testing.T) {
	var sold atomic.Int32
	var buyers sync.WaitGroup
	for range 2 {
		buyers.Go(func() {
			if sold.Load() == 0 && sold.Add(1) > 1 {
				assert.Unreachable("the last ticket is sold twice")
			}
		})
	}
	buyers.Wait()
}

func TestWithOneSchedule(*testing.T) { assert.Reachable("a test has one schedule") }
