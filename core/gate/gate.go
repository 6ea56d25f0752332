package gate

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/interim"
	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/role"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
)

// Gate is a running gate. New returns a gate that listens; Run serves until the node stops.
type Gate struct {
	env      core.Env
	config   Config
	node     *rpc.Node
	counters counters
	stops    stopBook             // cancellations that the ledger may not have yet
	interim  *interim.Board       // the newest totals of each stream
	term     atomic.Pointer[term] // the gate's latest term as leader; see leading
	election *election            // nil: the gate has no peers, and always leads
}

// New opens the gate's endpoint and registers its handlers.
func New(env core.Env, config Config) (*Gate, error) {
	config.Memory = cmp.Or(config.Memory, gateconfig.DefaultMemory)
	config.ActiveJobs = cmp.Or(config.ActiveJobs, gateconfig.DefaultActive)
	config.Lease = cmp.Or(config.Lease, gateconfig.DefaultLease)
	config.QueueWait = cmp.Or(config.QueueWait, gateconfig.DefaultWait)
	if err := config.Validate(); err != nil {
		return nil, err
	}
	endpoint, err := env.Listen("tcp", config.Listen)
	if err != nil {
		return nil, fmt.Errorf("gate: listen on %s: %w", config.Listen, err)
	}
	node, err := rpc.New(env, endpoint, rpc.Config{
		CallsOut: config.MostCallsOpen, CallsIn: config.MostCallsOpen, Permit: protocol.Permissions{}, Preloads: true,
	})
	if err != nil {
		return nil, fmt.Errorf("gate: %w", err)
	}
	g := &Gate{env: env, config: config, node: node, interim: &interim.Board{}}
	g.stops.signer = endpoint // The endpoint signs the cancellations that gates exchange.
	g.registerHandlers()
	if shared, is := config.Ledger.(ledger.Shared); is {
		g.election = newElection(env, &g.config, shared, node.Addr())
		g.election.stops = &g.stops
		return g, nil
	}
	if t := g.prepareTerm(); config.Ledger != nil {
		if err := t.claim(config.Ledger); err != nil {
			return nil, err
		}
	}
	return g, nil
}

// Addr is the address that managers and clients dial.
func (g *Gate) Addr() core.Address { return g.node.Addr() }

// Run serves until the node is shut down. It then returns the error of LostResults.
func (g *Gate) Run() error {
	var ctx context.Context
	if g.election != nil {
		ctx = g.election.ctx
		g.env.Go("election", func() { g.election.run(g.prepareTerm) })
	} else {
		ctx = g.term.Load().ctx
		g.term.Load().begin()
	}
	if archive, is := g.config.Results.(Archive); is {
		g.env.Go("archive", func() { archive.Maintain(ctx) })
	}
	err := g.node.Serve(ctx)
	if t := g.term.Load(); g.election == nil && t.failed.Load() != nil {
		return fmt.Errorf("gate: %w", *t.failed.Load())
	}
	if ctx.Err() == nil {
		return fmt.Errorf("gate: %w", err)
	}
	g.env.Log().Info("gate stopped", "counters", role.CounterGroup(g.counters.list()...))
	return g.LostResults()
}

// prepareTerm creates the state for a new term as leader, and makes it the gate's current term.
func (g *Gate) prepareTerm() *term {
	t := newTerm(g.env, g.config, g.node, &g.counters)
	t.stops = &g.stops
	if g.election != nil {
		t.leadsUntil = &g.election.until
		t.ledgerOutage = g.election.outage
	}
	g.term.Store(t)
	return t
}

// leading returns the present term, or nil while the gate stands by.
func (g *Gate) leading() *term {
	t := g.term.Load()
	if g.election != nil && (t == nil || !t.begun.Load() || t.ctx.Err() != nil || !t.holdsLease()) {
		return nil
	}
	return t
}

// registerHandlers registers the gate's handlers. Each runs in the receiving task and leaves what takes time to a job's
// driver.
func (g *Gate) registerHandlers() {
	handleInTerm(g, protocol.MethodSubmit, (*term).submit)
	handleInTerm(g, protocol.MethodSubscribe, (*term).subscribe)
	rpc.HandleInline(g.node, protocol.MethodStatus, g.answerStatus)
	handleInTerm(g, protocol.MethodList, (*term).handleList)
	rpc.HandleInline(g.node, protocol.MethodCancel, g.cancel)
	rpc.HandleInline(g.node, stops.Method, g.exchangeStops)
	handleInTerm(g, protocol.MethodChange, (*term).changeJob)
	handleInTerm(g, protocol.MethodManagerRegister, (*term).register)
	handleInTerm(g, protocol.MethodManagerHeartbeat, (*term).heartbeat)
	handleInTerm(g, protocol.MethodRelay, (*term).relay)
	handleInTerm(g, protocol.MethodResult, (*term).result)
	handleInTerm(g, protocol.MethodStreamClose, (*term).closeStream)
	handleInTerm(g, protocol.MethodNextAttempt, (*term).nextAttempt)
	handleInTerm(g, protocol.MethodStreamRefused, (*term).refused)
	keptResults{g}.handle(g.node) // serves the stored results of ended jobs
}

// handleInTerm registers a handler that runs while the gate leads.
func handleInTerm[Req any, P interface {
	*Req
	wire.Message
}](g *Gate, method string, handler func(*term, core.Address, *Req, rpc.Responder)) {
	rpc.HandleInline[Req, P](g.node, method, func(from core.Address, in *Req, r rpc.Responder) {
		g.interim.Expire(g.env.Now()) // managers call all the time, so the interim totals need no expiry timer
		if t := g.leading(); t != nil {
			handler(t, from, in, r)
		} else {
			r.Fail(g.election.standsBy()) // the error of a gate that does not lead
		}
	})
}
