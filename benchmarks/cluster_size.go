package main

import (
	"fmt"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/sim"
)

// This benchmark measures the cost of a virtual second as a cluster grows, with the same request rate for each worker
// and all invariants on. The simulator injects no stalls into the gate. With the default stalls, which delay every
// hundredth wait by 10 ms or more, a job's task could not keep up with the 3,600 reports a second of 900 workers, and
// the benchmark would measure resent reports.
const (
	growthRate  = clusterRate / 9                        // requests a second of one worker
	growthFrom  = 3 * time.Second                        // when measuring begins; all workers run by then
	growthFor   = 10 * time.Second                       // the length of the measurement
	growthLasts = growthFrom + growthFor + 2*time.Second // the length of the job
)

// sizedCluster is a cluster with a given number of workers. It counts the simulator's steps in the measured virtual
// seconds.
type sizedCluster struct {
	workers int // in all
	seed    uint64
	steps   uint64
}

// measureSizes measures the CPU time of a virtual second in clusters of three sizes.
func measureSizes(s settings) ([]figure, error) {
	sizes := []*sizedCluster{{workers: 9}, {workers: 90}, {workers: 900}}
	var contestants []contestant
	for _, g := range sizes {
		contestants = append(contestants, contestant{name: fmt.Sprintf("%d workers", g.workers), run: g.play})
	}
	results, err := takeTurns(s, contestants...)
	if err != nil {
		return nil, err
	}
	var figures []figure
	for i, g := range sizes {
		figures = append(figures, figure{
			what: fmt.Sprintf("a virtual second, %d workers (%s steps)", g.workers,
				number(float64(g.steps)/growthFor.Seconds())),
			value: number(results[i].median()/growthFor.Seconds()/1e6) + " ms",
		})
	}
	return figures, nil
}

// play runs n Worlds and returns how long their measured seconds took, without the time in which the cluster
// boots.
func (g *sizedCluster) play(n int) (took time.Duration, err error) {
	// A steady job sends at a constant rate from three datacenters.
	job := steady{workers: g.workers / 3, rate: uint64(g.workers * growthRate), duration: growthLasts}
	for range n {
		g.seed++
		var began time.Duration
		var before uint64
		_, err := job.play(g.seed, func(w *sim.World) {
			w.Node("g1").SetStalls(sim.Quiet()) // never delay the gate's tasks
			w.After(growthFrom, "measured from here", func() { began, before = processorTime(), w.Step() })
			w.After(growthFrom+growthFor, "measured", func() {
				took += processorTime() - began
				g.steps = w.Step() - before
			})
		})
		if err != nil {
			return 0, err
		}
	}
	return took, nil
}

// processorTime returns the CPU time of this process. It includes the time of the garbage collector, which is part of
// the cost, and excludes other processes.
func processorTime() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		panic(fmt.Sprintf("CPU time: %v", err))
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
