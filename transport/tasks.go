package transport

import (
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
)

// tasks counts a node's running tasks by name, so that Stop and Wait can wait for their end.
type tasks struct {
	mu      sync.Mutex
	total   int
	running map[string]int
	ended   chan struct{} // closed when total falls to 0; nil while nobody waits
}

func (t *tasks) begin(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running == nil {
		t.running = map[string]int{}
	}
	t.total++
	t.running[name]++
}

func (t *tasks) end(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.total--
	t.running[name]--
	if t.running[name] == 0 {
		delete(t.running, name)
	}
	if t.total == 0 && t.ended != nil {
		close(t.ended)
		t.ended = nil
	}
}

// idle returns a channel that is closed when no task runs.
func (t *tasks) idle() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ended == nil {
		t.ended = make(chan struct{})
	}
	ended := t.ended
	if t.total == 0 {
		close(ended)
		t.ended = nil
	}
	return ended
}

func (t *tasks) names() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Sorted(maps.Keys(t.running))
}

// Go starts a task, unless the node has died.
func (e env) Go(name string, f func()) {
	n := e.node
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isDead.Load() {
		return
	}
	n.tasks.begin(name)
	go n.run(name, f)
}

// run runs a task, and recovers from its panic. The node's state may then be inconsistent, so the whole node ends, as
// in a crash, which other nodes can handle.
func (n *Node) run(name string, f func()) {
	defer n.tasks.end(name)
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		n.count.taskPanics.Add(1)
		n.config.Log.Error("task panicked; the node dies", "task", name, "panic", cause,
			"stack", string(debug.Stack()))
		n.die(fmt.Errorf("%s: task %s: %w: %v", n.config.Name, name, ErrTaskPanicked, cause))
	}()
	f()
}
