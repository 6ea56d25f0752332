package nodes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
)

func TestOverlappingDiskFaultsAddUp(t *testing.T) {
	c := idleCluster(choice.NewSeeded(1), machinesWithDisks(t, "a")...)
	a := c.named("a")
	_, err := c.act(control.Request{Action: control.BreakDisk, Node: "a", Disk: control.Disk{Slow: time.Second}})
	require.NoError(t, err)
	require.NoError(t, c.disturb(nil))
	c.disturbed.begin(&episode{kind: sim.FaultFullDisk.String(), lasts: 3 * time.Second})
	c.disturbed.begin(&episode{kind: sim.FaultSlowDisk.String(), lasts: time.Second})
	c.disturbed.begin(&episode{kind: sim.FaultFailingDisk.String(), lasts: 2 * time.Second})
	for second, want := range []nodedisk.Faults{
		{Full: true, Failing: 1, Slow: time.Second + time.Millisecond},
		{Full: true, Failing: 1, Slow: time.Second},
		{Full: true, Slow: time.Second},
		{Slow: time.Second},
	} {
		advance(c, time.Duration(second)*time.Second)
		require.Equal(t, want, a.diskFaults.combined(), "after %d s", second)
	}
	require.NoError(t, c.err)
}

func TestOnlyChosenNodesAreDisturbed(t *testing.T) {
	machines := machinesWithDisks(t, "a", "b", "c")
	r := control.Request{Action: control.Disturb, Nodes: []string{"b", "c"}}
	for _, kind := range sharedKinds() {
		r.Faults = []string{kind.String()}
		c := idleCluster(choice.NewSeeded(1), machines...)
		_, err := c.act(r)
		require.NoError(t, err)
		for at := time.Duration(0); at < 5*time.Minute; at += lookEvery {
			advance(c, at)
			require.False(t, c.separated(c.named("a"), c.test))
		}
		require.NotEmpty(t, c.faults, kind)
		for _, fault := range c.faults {
			require.NotEqual(t, "a", fault.Node, kind)
		}
	}
	r.Nodes = []string{"d"}
	_, err := idleCluster(nil, machines...).act(r)
	require.EqualError(t, err, `not all of ["d"] are nodes of this cluster`)
}
