package transport

import (
	"context"
	crand "crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// ErrTaskPanicked matches the error of a node that died because one of its tasks panicked.
var ErrTaskPanicked = errors.New("task panicked")

// Node is a node that runs on goroutines and TCP. It runs until Stop, Kill or a panic in one of its tasks.
type Node struct {
	config  Config
	env     env
	booted  time.Time
	rand    *rand.Rand
	perturb *perturber // adds random delays; nil unless Config.Perturb asks for them
	count   counters

	context    context.Context
	cancel     context.CancelFunc
	dead       chan struct{} // closed when the node has died: every later call of a task ends that task
	isDead     atomic.Bool   // the same, cheaper to read; set under mu, just before dead is closed
	tasks      tasks
	goroutines sync.WaitGroup // the goroutines of all endpoints

	mu        sync.Mutex
	endpoints map[*endpoint]struct{}
	failure   error
	stopping  bool
}

// New returns a running node without tasks or endpoints. The caller must end it with Stop or Kill.
func New(config Config) (*Node, error) {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return nil, err
	}
	config.Log = config.Log.With("node", config.Name)
	n := &Node{
		config:    config,
		booted:    time.Now(),
		rand:      newRand(),
		perturb:   newPerturber(config.Perturb),
		dead:      make(chan struct{}),
		endpoints: map[*endpoint]struct{}{},
	}
	n.context, n.cancel = context.WithCancel(context.Background())
	n.env = env{n}
	return n, nil
}

// newRand returns a random number generator with a seed from the operating system.
func newRand() *rand.Rand {
	var seed [16]byte
	_, _ = crand.Read(seed[:]) // documented never to fail
	low, high := binary.LittleEndian.Uint64(seed[:8]), binary.LittleEndian.Uint64(seed[8:])
	return rand.New(&lockedSource{source: rand.NewPCG(low, high)})
}

// Env returns the node's environment. Once the node has died, a goroutine that waits in one of its methods, or
// calls Yield, Send, Recv, Sleep or Wait, is ended by runtime.Goexit: its deferred calls run, the code after the
// call does not.
func (n *Node) Env() core.Env { return n.env }

// Start runs boot as the task "boot".
func (n *Node) Start(boot func(core.Env)) { n.env.Go("boot", func() { boot(n.env) }) }

// Down returns a channel that is closed when the node has died: stopped, killed, or failed.
func (n *Node) Down() <-chan struct{} { return n.dead }

// Err returns the reason why the node failed: an error that matches ErrTaskPanicked, or nil.
func (n *Node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.failure
}

// Stop shuts the node down: Context ends, tasks have until ctx ends to return, then endpoints write what is
// queued (for up to Config.Linger) and close. Tasks that have not returned are ended as by Kill, and named in the
// error.
func (n *Node) Stop(ctx context.Context) error {
	n.mu.Lock()
	n.stopping = true
	n.mu.Unlock()
	n.cancel()
	late := ""
	select {
	case <-n.tasks.idle():
	case <-n.dead:
	case <-ctx.Done():
		late = strings.Join(n.tasks.names(), ", ")
	}
	for _, e := range n.openEndpoints() {
		_ = e.Close()
	}
	written := make(chan struct{})
	go func() {
		n.goroutines.Wait()
		close(written)
	}()
	select {
	case <-written:
	case <-ctx.Done():
	}
	n.die(nil)
	waitCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.config.Linger)
	defer cancel()
	if err := n.Wait(waitCtx); err != nil {
		return err
	}
	if late != "" {
		return fmt.Errorf("%s: stop: tasks did not return in time and were ended: %s", n.config.Name, late)
	}
	return n.Err()
}

// Kill ends the node as a crash would: nothing queued is written, connections are reset, tasks end in their
// current or next call of Env. Kill does not wait for them; Wait does.
func (n *Node) Kill() { n.die(nil) }

// Wait waits until every task and connection of a node that died has ended. If ctx ends first, it returns an
// error that names the remaining tasks.
func (n *Node) Wait(ctx context.Context) error {
	gone := make(chan struct{})
	go func() {
		n.goroutines.Wait()
		close(gone)
	}()
	for _, part := range []<-chan struct{}{n.tasks.idle(), gone} {
		select {
		case <-part:
		case <-ctx.Done():
			return fmt.Errorf("%s: wait: still running: tasks [%s]: %w", n.config.Name,
				strings.Join(n.tasks.names(), ", "), context.Cause(ctx))
		}
	}
	return nil
}

// die ends the node immediately. Only the first call has an effect.
func (n *Node) die(failure error) {
	n.mu.Lock()
	first := !n.isDead.Swap(true)
	if first {
		n.failure = failure
		close(n.dead)
	}
	n.mu.Unlock()
	if !first {
		return
	}
	for _, e := range n.openEndpoints() {
		e.abort()
	}
}

func (n *Node) openEndpoints() []*endpoint {
	n.mu.Lock()
	defer n.mu.Unlock()
	open := make([]*endpoint, 0, len(n.endpoints))
	for e := range n.endpoints {
		open = append(open, e)
	}
	return open
}

// adopt registers an endpoint and counts its two goroutines, unless the node is ending.
func (n *Node) adopt(e *endpoint) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isDead.Load() || n.stopping {
		return false
	}
	n.endpoints[e] = struct{}{}
	n.goroutines.Add(2)
	return true
}

func (n *Node) forget(e *endpoint) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.endpoints, e)
}

// exitIfDead ends the calling goroutine if its node has died: its deferred calls run, and recover returns nil in
// them.
func (n *Node) exitIfDead() {
	if n.isDead.Load() {
		runtime.Goexit()
	}
}
