// Package machines runs a schedule on sim/cluster.
package machines

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/dev/e2e/kernelnet"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func program() {
	if err := kernelnet.RunOnTransport(os.Args[1]); err != nil {
		panic(err)
	}
	time.Sleep(time.Hour)
}

// TestSchedule runs the schedule in the variable SCHEDULE, and writes the two logs to the file in LOGS.
func TestSchedule(t *testing.T) {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	p := kernelnet.Program{ServerHost: kernelnet.Server.String(), Start: time.Now().Add(2 * time.Second)}
	if err := json.Unmarshal([]byte(os.Getenv("SCHEDULE")), &p.Schedule); err != nil {
		t.Fatal(err)
	}
	var nodes []*cluster.Node
	for p.Side = range kernelnet.Side(2) {
		encoded, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, c.StartFunc(p.Side.String(), program, string(encoded)))
	}
	c.Latency(p.Latency, p.Latency)
	// A request takes effect after three latencies. A fault hits packets as they leave, one latency before it would in
	// package sim.
	at := func(moment time.Duration, f func()) { time.AfterFunc(time.Until(p.Start)+moment-4*p.Latency, f) }
	for _, o := range p.Outages {
		for side, drops := range o.Drops {
			if drops {
				at(o.From, func() { c.Split(cluster.Links{From: nodes[side : side+1], OneWay: true}) })
			}
		}
		at(o.Until, c.Heal)
	}
	if p.ForgetsAt > 0 {
		at(p.ForgetsAt, func() { c.BlackHole(nodes[0], nodes[1]) })
	}
	time.Sleep(time.Until(p.Start) + p.Ends + time.Second)
	logs := fmt.Appendf(nil, "[%s,%s]", nodes[0].Output(), nodes[1].Output())
	if err := os.WriteFile(os.Getenv("LOGS"), logs, 0o600); err != nil {
		t.Fatal(err)
	}
}
