package systems

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// bubbleNet is a network in memory that delays each message, and loses none. It needs no connections.
type bubbleNet struct {
	ctx       context.Context
	mu        sync.Mutex
	endpoints map[core.Address]*bubbleEndpoint
}

const (
	queued = 16 // bounds the messages of one link, and of one inbox; a sender waits for room

	minLatency, maxLatency = 500 * time.Microsecond, 1500 * time.Microsecond // the defaults of a World
)

type bubbleEndpoint struct {
	net   *bubbleNet
	name  string
	addr  core.Address
	inbox chan letter
	links map[core.Address]chan letter // guarded by net.mu
}

// letter is a message in transit.
type letter struct {
	from    string
	message core.Message
	due     time.Time
}

func (e *bubbleEnv) Listen(_, addr string) (core.Endpoint, error) {
	endpoint := &bubbleEndpoint{
		net: e.net, name: e.name, addr: core.Address(e.name + addr),
		inbox: make(chan letter, queued), links: map[core.Address]chan letter{},
	}
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	e.net.endpoints[endpoint.addr] = endpoint
	return endpoint, nil
}

func (e *bubbleEndpoint) Addr() core.Address { return e.addr }
func (*bubbleEndpoint) Close() error         { return nil }

func (e *bubbleEndpoint) Send(ctx context.Context, to core.Address, m core.Message) error {
	link := e.linkTo(to)
	if link == nil || ctx.Err() != nil {
		return &core.SendError{To: to, Definite: true, Cause: core.ErrUnreachable}
	}
	m.Sender = e.addr
	latency := minLatency + rand.N(maxLatency-minLatency)
	link <- letter{e.name, m, time.Now().Add(latency)}
	return nil
}

// linkTo returns the queue of the messages to an address, or nil if nothing listens there.
func (e *bubbleEndpoint) linkTo(to core.Address) chan letter {
	e.net.mu.Lock()
	defer e.net.mu.Unlock()
	link := e.links[to]
	if link == nil && e.net.endpoints[to] != nil {
		link = make(chan letter, queued)
		e.links[to] = link
		go e.net.deliver(link, e.net.endpoints[to].inbox)
	}
	return link
}

// deliver passes the messages of a link on, in order, when they are due.
func (n *bubbleNet) deliver(link <-chan letter, inbox chan<- letter) {
	for {
		select {
		case l := <-link:
			time.Sleep(time.Until(l.due))
			inbox <- l
		case <-n.ctx.Done():
			return
		}
	}
}

func (e *bubbleEndpoint) Recv(ctx context.Context) (core.Address, core.Message, error) {
	select {
	case l := <-e.inbox:
		return core.Address(l.from), l.message, nil
	case <-ctx.Done():
		return "", core.Message{}, context.Cause(ctx)
	}
}
