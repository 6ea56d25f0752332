package memory

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Server is a ledger on a node of its own, for several gates on other nodes. Like a [Disk], it outlives the processes
// of its node. Its faults are the faults of its node and of the network: it may be down, paused or partitioned in one
// direction, requests and responses may be lost, late, or arrive twice, and its clock drifts.
type Server struct {
	token   uint64 // the fencing token of the latest claim
	commits uint64 // number of the last commit under the current token
	records map[string]string
	holder  ledger.Candidate // the gate that holds the lease
	length  time.Duration    // duration of the holder's lease
}

// The methods of a server.
const (
	methodClaim   = "ledger/claim"
	methodRead    = "ledger/read"
	methodCommit  = "ledger/commit"
	methodLease   = "ledger/lease"
	methodRelease = "ledger/release"
)

// pageSize is the approximate number of bytes of records in one response.
const pageSize = 1 << 20

// Run serves until the node stops. A restart renews the current lease for its full duration, as etcd does after a
// leader election.
func (s *Server) Run(env core.Env, listen string) error {
	endpoint, err := env.Listen("tcp", listen)
	if err != nil {
		return err //nolint:wrapcheck // it names the address
	}
	node, err := rpc.New(env, endpoint, rpc.Config{})
	if err != nil {
		return err //nolint:wrapcheck // it names the package
	}
	if s.records == nil {
		s.records = map[string]string{}
	}
	until := env.Now().Add(s.length)
	rpc.HandleInline(node, methodClaim, func(_ core.Address, _ *request, r rpc.Responder) {
		s.token++
		s.commits = 0
		r.Reply(&answer{token: s.token})
	})
	rpc.HandleInline(node, methodRead, func(_ core.Address, in *request, r rpc.Responder) { r.Reply(s.page(in.after)) })
	rpc.HandleInline(node, methodCommit, func(_ core.Address, in *request, r rpc.Responder) {
		// A commit that arrives after a later commit is ignored: the later commit includes its changes.
		if in.token == s.token && in.commit > s.commits {
			s.commits = in.commit
			apply(s.records, in.changes)
		}
		r.Reply(&answer{token: s.token})
	})
	rpc.HandleInline(node, methodLease, func(_ core.Address, in *request, r rpc.Responder) {
		now := env.Now()
		if s.holder == in.candidate.Candidate || now >= until {
			s.holder, s.length, until = in.candidate.Candidate, in.length, now.Add(in.length)
		}
		r.Reply(&answer{holder: candidate{s.holder}})
	})
	rpc.HandleInline(node, methodRelease, func(_ core.Address, in *request, r rpc.Responder) {
		if s.holder == in.candidate.Candidate {
			until = env.Now()
		}
		r.Reply(&answer{})
	})
	return node.Serve(env.Context()) //nolint:wrapcheck // it names the package
}

// Has reports whether there is a record of this key.
func (s *Server) Has(key string) bool {
	_, found := s.records[key]
	return found
}

// page returns the next records after a key.
func (s *Server) page(after string) *answer {
	out, size := &answer{}, 0
	for _, key := range slices.SortedFunc(maps.Keys(s.records), strings.Compare) {
		if key <= after {
			continue
		}
		if size > pageSize {
			out.more = true
			break
		}
		size += len(key) + len(s.records[key])
		out.records = append(out.records, change{ledger.Change{Key: key, Value: []byte(s.records[key])}})
	}
	return out
}

func apply(records map[string]string, changes []change) {
	for _, c := range changes {
		if c.Delete {
			delete(records, c.Key)
		} else {
			records[c.Key] = string(c.Value)
		}
	}
}

// remote is a Server as a gate uses it.
type remote struct {
	io.Closer // the endpoint

	env     core.Env
	node    *rpc.Node
	server  core.Address
	token   uint64
	commits uint64
}

// callTimeout is how long a gate waits for a response from the server.
const callTimeout = time.Second

// Dial returns the ledger of a server. It listens on an address of the caller's node for the responses. The ledger is
// also an io.Closer, whose Close stops the listening.
func Dial(env core.Env, listen string, server core.Address) (ledger.Shared, error) {
	endpoint, err := env.Listen("tcp", listen)
	if err != nil {
		return nil, err //nolint:wrapcheck // it names the address
	}
	node, err := rpc.New(env, endpoint, rpc.Config{})
	if err != nil {
		return nil, err //nolint:wrapcheck // it names the package
	}
	env.Go("ledger/answers", func() { _ = node.Serve(context.Background()) })
	return &remote{Closer: endpoint, env: env, node: node, server: server}, nil
}

func (r *remote) call(ctx context.Context, method string, in *request) (answer, error) {
	ctx, cancel := rpc.WithTimeout(r.env, ctx, callTimeout)
	defer cancel()
	return rpc.Call[answer](ctx, r.node, r.server, core.Critical, method, in) //nolint:wrapcheck // it names the call
}

func (r *remote) Claim(ctx context.Context) (uint64, error) {
	out, err := r.call(ctx, methodClaim, &request{})
	if err != nil {
		return 0, err
	}
	r.token, r.commits = out.token, 0
	return out.token, nil
}

func (r *remote) Read(ctx context.Context, f func(string, []byte) error) error {
	for after := ""; ; {
		page, err := r.call(ctx, methodRead, &request{after: after})
		if err != nil {
			return err
		}
		for _, record := range page.records {
			if err := f(record.Key, record.Value); err != nil {
				return err
			}
			after = record.Key
		}
		if !page.more {
			return nil
		}
	}
}

func (r *remote) Commit(ctx context.Context, token uint64, changes []ledger.Change) error {
	if token != r.token {
		return ledger.ErrFenced
	}
	r.commits++ // each try has its own number, so that the server can ignore a try that arrives late
	in := &request{token: token, commit: r.commits}
	for _, c := range changes {
		in.changes = append(in.changes, change{c})
	}
	out, err := r.call(ctx, methodCommit, in)
	if err == nil && out.token != token {
		return ledger.ErrFenced
	}
	return err
}

func (r *remote) Lease(ctx context.Context, c ledger.Candidate, length time.Duration) (ledger.Candidate, error) {
	out, err := r.call(ctx, methodLease, &request{candidate: candidate{c}, length: length})
	return out.holder.Candidate, err
}

func (r *remote) Release(ctx context.Context, c ledger.Candidate) error {
	_, err := r.call(ctx, methodRelease, &request{candidate: candidate{c}})
	return err
}

// request is the request of every method. Each method uses only some of its fields.
type request struct {
	token, commit uint64
	changes       []change
	after         string // for a read: the key after which the page begins
	candidate     candidate
	length        time.Duration
}

// Fields implements wire.Message.
func (m *request) Fields(c *wire.Coder) {
	c.Uint64(1, &m.token)
	c.Uint64(2, &m.commit)
	wire.List(c, 3, &m.changes)
	c.String(4, &m.after)
	wire.Nested(c, 5, &m.candidate)
	c.Duration(6, &m.length)
}

// answer is the response of every method.
type answer struct {
	token   uint64
	records []change
	more    bool
	holder  candidate
}

// Fields implements wire.Message.
func (m *answer) Fields(c *wire.Coder) {
	c.Uint64(1, &m.token)
	wire.List(c, 2, &m.records)
	c.Bool(3, &m.more)
	wire.Nested(c, 4, &m.holder)
}

type change struct{ ledger.Change }

// Fields implements wire.Message.
func (m *change) Fields(c *wire.Coder) {
	c.String(1, &m.Key)
	c.Bytes(2, &m.Value)
	c.Bool(3, &m.Delete)
}

type candidate struct{ ledger.Candidate }

// Fields implements wire.Message.
func (m *candidate) Fields(c *wire.Coder) {
	c.Uint64(1, &m.ID)
	c.String(2, &m.Address)
}
