package transport

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/errno"
	"github.com/windtunnel/windtunnel/internal/base/netdial"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// endpoint is one listening address with its connections and its inbox.
type endpoint struct {
	node     *Node
	log      *slog.Logger
	listener net.Listener
	addr     core.Address
	inbox    *inbox
	hello    hello           // sent to each peer
	closing  context.Context // ends when the endpoint closes
	stop     context.CancelFunc
	dialer   netdial.Dialer
	// Tests replace these two functions.
	lookup  func(ctx context.Context, address string) ([]string, error)
	dialTCP netdial.Connect

	mu          sync.RWMutex
	closed      bool
	conns       map[*conn]struct{}
	handshaking int // connections dialled by peers, in their handshake
	peers       *peers.Table[*conn]
	routes      map[core.Address]*route
}

// Listen opens an endpoint on "tcp".
func (e env) Listen(network, addr string) (core.Endpoint, error) {
	n := e.node
	if network != "tcp" {
		return nil, fmt.Errorf("%s: listen: network %q is not supported, only tcp is", n.config.Name, network)
	}
	listener, err := listen(addr)
	if err != nil {
		return nil, fmt.Errorf("%s: listen on %s: %w", n.config.Name, addr, inUse(err))
	}
	endpoint := newEndpoint(n, listener)
	if !n.adopt(endpoint) {
		_ = listener.Close()
		return nil, fmt.Errorf("%s: listen on %s: node is stopping: %w", n.config.Name, addr, core.ErrClosed)
	}
	go endpoint.accept()
	go endpoint.keepAliveLoop()
	return endpoint, nil
}

func newEndpoint(n *Node, listener net.Listener) *endpoint {
	e := &endpoint{
		node:     n,
		log:      n.config.Log.With("listen", listener.Addr().String()),
		listener: listener,
		addr:     core.Address(listener.Addr().String()),
		inbox:    &inbox{signal: newSignal(n)},
		hello: hello{
			low: versionLow, high: versionHigh, endpoint: n.rand.Uint64(),
			limit: uint32(n.config.MessageLimit), window: uint32(n.config.Window),
			name: n.config.Name, role: n.config.Role,
		},
		lookup:  netdial.Lookup,
		dialTCP: (&net.Dialer{KeepAlive: -1}).DialContext, // this package sends its own pings
		conns:   map[*conn]struct{}{},
		peers:   peers.New[*conn](n.config.Connections),
		routes:  map[core.Address]*route{},
	}
	e.closing, e.stop = context.WithCancel(context.Background())
	return e
}

// inUse wraps an error in core.ErrAddressInUse if it is EADDRINUSE.
func inUse(err error) error {
	if errno.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w: %w", core.ErrAddressInUse, err)
	}
	return err
}

func (e *endpoint) Addr() core.Address { return e.addr }

// Place implements peers.Placer: it returns an ID of the machine and address at which the endpoint listens.
func (e *endpoint) Place() string {
	host, _ := os.Hostname() // the name only helps to distinguish machines, so "" will do
	return peers.Place{
		Stack: networkStack(), Address: string(e.addr), Host: host, Node: e.hello.name, Endpoint: e.hello.endpoint,
	}.ID()
}

func (e *endpoint) Recv(ctx context.Context) (core.Address, core.Message, error) {
	e.node.exitIfDead()
	e.node.perturb.delay() // may insert a random delay, to vary the order of goroutines in tests
	from, m, err := e.inbox.take(ctx)
	e.node.exitIfDead() // a killed node also closes the inbox, but that must not look like a Close
	return from, m, err
}
