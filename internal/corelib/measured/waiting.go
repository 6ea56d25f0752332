package measured

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Waiting is how long the requests in flight of one stream had waited when its newest entry was made. It lets a
// threshold abort a job before hanging requests time out.
type Waiting struct {
	Stream stats.Stream
	Steps  stats.Steps // the waiting times of each step, in the sketch Step.Service
}

// Fields implements wire.Message.
func (w *Waiting) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &w.Stream)
	wire.List(c, 2, (*[]stats.Step)(&w.Steps))
}

// updateWaiting replaces the waiting times of an entry's stream by the times in the entry.
func (t *Totals) updateWaiting(e *stats.Entry) {
	t.Waiting = slices.DeleteFunc(t.Waiting, func(w Waiting) bool { return w.Stream == e.Stream })
	if len(e.Waiting) > 0 {
		t.Waiting = append(t.Waiting, Waiting{e.Stream, e.Waiting.Clone()})
	}
}

// WaitingIn returns how long the requests in flight of a datacenter, a workflow and a step have waited. An empty name
// stands for all datacenters, workflows or steps.
func (t *Totals) WaitingIn(datacenter, workflow, step string) (sum stats.Sketch) {
	for _, w := range t.Waiting {
		if datacenter != "" && w.Stream.Datacenter != datacenter || workflow != "" && w.Stream.Workflow != workflow {
			continue
		}
		for i := range w.Steps {
			if w.Steps[i].Name == step {
				sum.Merge(&w.Steps[i].Service)
			}
		}
	}
	return sum
}
