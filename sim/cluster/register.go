package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/check/model"
)

// Register is a workload for servers that keep one number together, such as one key of a store. See CheckRegister.
type Register struct {
	Servers []*Node
	// Write and Read make one request to the server with this name, and return when the context ends. They are called
	// concurrently. Any error is allowed: a write that fails may have taken effect. Write must not repeat a request
	// that may have, unless the servers recognize the repetition.
	Write func(ctx context.Context, server string, value int) error
	Read  func(ctx context.Context, server string) (int, error)

	Faults []Fault       // for Disturb
	For    time.Duration // how long there are clients and faults; 0 means 20 s
}

const (
	defaultWorkloadTime = 20 * time.Second
	requestTimeout      = time.Second
	maxThinkTime        = 500 * time.Millisecond // between two requests of a client
	recoveryTime        = time.Minute            // until a cluster without faults must serve
)

// CheckRegister runs a workload, and fails the test unless its history is linearizable. It finds stale reads, lost
// writes and split brains.
//
// It waits until a server accepts a write. Then the faults begin, and each server has a client that writes unique
// numbers and one that reads, with a timeout of a second. Then the faults end, and a last read must succeed. The
// servers have a minute for the first write and for the last read.
func (c *Cluster) CheckRegister(r Register) {
	c.t.Helper()
	if len(r.Servers) == 0 || r.Write == nil || r.Read == nil || r.For < 0 {
		c.t.Fatal("cluster: a Register needs Servers, Write and Read, and For must not be negative")
	}
	if r.For == 0 {
		r.For = defaultWorkloadTime
	}
	w := &registerRun{Register: r, history: c.NewHistory(), seen: map[int]bool{}}
	c.Eventually("a server accepts a write", recoveryTime, func() error { return w.onAnyServer(w.write) })
	c.Disturb(r.Faults...)
	end := time.Now().Add(r.For)
	var clients sync.WaitGroup
	for server := range r.Servers {
		for _, request := range []func(server int) error{w.write, w.read} {
			clients.Go(func() {
				for time.Now().Before(end) {
					_ = request(server) // the history has the result
					time.Sleep(rand.N(maxThinkTime))
				}
			})
		}
	}
	clients.Wait()
	c.Calm()
	c.Eventually("a server responds after the faults", recoveryTime, func() error { return w.onAnyServer(w.read) })
	w.dropUnseenWrites()
	c.Linearizable("the register is linearizable", model.Register(0), w.history)
}

// registerRun is one run of a Register. Client 2i writes to server i, and client 2i+1 reads from it.
type registerRun struct {
	Register
	history *check.History

	mu     sync.Mutex         // for what follows
	writes []*check.Operation // that of value 1 first
	seen   map[int]bool       // the values that reads have returned
}

func (w *registerRun) write(server int) error {
	w.mu.Lock()
	value := len(w.writes) + 1
	operation := w.history.Call(2*server, model.Write[int]{Value: value})
	w.writes = append(w.writes, operation)
	w.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	if err := w.Write(ctx, w.Servers[server].name, value); err != nil {
		return err
	}
	operation.Return(nil)
	return nil
}

func (w *registerRun) read(server int) error {
	operation := w.history.Call(2*server+1, model.Read{})
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	value, err := w.Read(ctx, w.Servers[server].name)
	if err != nil {
		operation.Refuse() // a read without a response says nothing
		return err
	}
	operation.Return(value)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen[value] = true
	return nil
}

// onAnyServer makes a request to one server after the other, until one succeeds.
func (w *registerRun) onAnyServer(request func(server int) error) error {
	var errs []error
	for server, n := range w.Servers {
		err := request(server)
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", n.name, err))
	}
	return errors.Join(errs...)
}

// dropUnseenWrites takes the failed writes out of the check whose value no read has returned. Values are unique, so
// these explain nothing. Servers that do not lead refuse many.
func (w *registerRun) dropUnseenWrites() {
	for i, operation := range w.writes {
		if !w.seen[i+1] {
			operation.Refuse() // one that has returned stays
		}
	}
}
