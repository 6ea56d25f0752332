package peers

import (
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/core"
)

// Connection is the type of the connections in a Table: a pointer type of the Table's owner.
type Connection interface {
	comparable
	// TakeTurn is called when this connection starts to carry the messages to the peer. turn numbers the connections in
	// that order. It is called at most once for each connection, before Find can return the connection.
	TakeTurn(turn uint64)
}

// Table holds the peers of one endpoint. It is not safe for concurrent use.
type Table[C Connection] struct {
	limit        int // with this many peers or more, adding a peer first removes the unused peers
	peers        map[uint64]*Peer[C]
	byName       map[core.Address][]*Peer[C] // connected peers, the newest last
	destinations map[core.Address]*Peer[C]   // connected peers by address, and the newest of each name
	numbered     uint64                      // peers so far
	dials        uint64                      // dials so far
	turns        uint64                      // calls of TakeTurn so far, on all connections
	hasLosses    bool                        // a handshake or connection was lost since removeUnused
}

// Peer is a remote endpoint.
type Peer[C Connection] struct {
	id         uint64
	name       core.Address
	address    core.Address
	number     uint64 // peers are numbered in the order in which they were added
	handshakes int    // handshakes in progress

	accepted, dialled C         // the connection that the peer has opened, and the connection that this side has opened
	lastDial          [2]uint64 // the number of the latest dial whose connection was taken into use, by direction
	current           C         // carries messages to the peer

	// Inbound orders the peer's messages. The owner of the Table may guard it with another lock.
	Inbound Inbound[C]
}

// New returns the table of an endpoint that has at most the given number of connections, including handshakes. It
// remembers twice as many peers, so that a returning peer is recognized.
func New[C Connection](connections int) *Table[C] {
	return &Table[C]{
		limit:        2 * connections,
		peers:        make(map[uint64]*Peer[C]),
		byName:       make(map[core.Address][]*Peer[C]),
		destinations: make(map[core.Address]*Peer[C]),
	}
}

// Address returns an address that refers to exactly this peer, even if another peer has the same name.
func (p *Peer[C]) Address() core.Address { return p.address }

// Current returns the connection that carries messages to the peer, or the zero value.
func (p *Peer[C]) Current() C { return p.current }

// Find returns the connection to a name or to a peer's own address, or the zero value.
func (t *Table[C]) Find(to core.Address) (c C) {
	if p := t.destinations[to]; p != nil {
		return p.current
	}
	return c
}

// Len returns the number of remembered peers, connected or not.
func (t *Table[C]) Len() int { return len(t.peers) }

// addressOf returns a peer's own address. It contains no ':', so it is never dialled.
func addressOf(name string, id uint64) core.Address {
	return core.Address(name + "#" + strconv.FormatUint(id, 16))
}

// peer returns the peer with this id, and adds it if it is new.
func (t *Table[C]) peer(id uint64, name string) *Peer[C] {
	if p := t.peers[id]; p != nil {
		return p
	}
	if len(t.peers) >= t.limit && t.hasLosses {
		t.removeUnused()
	}
	t.numbered++
	p := &Peer[C]{id: id, name: core.Address(name), address: addressOf(name, id), number: t.numbered}
	t.peers[id] = p
	return p
}

// removeUnused removes all peers that are neither connected nor in a handshake.
func (t *Table[C]) removeUnused() {
	t.hasLosses = false
	for id, p := range t.peers { //simvet:allow order: all of a kind are dropped
		if !p.connected() && p.handshakes == 0 {
			delete(t.peers, id)
		}
	}
}

func (p *Peer[C]) connected() bool {
	var none C
	return p.current != none
}

// addDestination makes a peer reachable by its name and address.
func (t *Table[C]) addDestination(p *Peer[C]) {
	same := t.byName[p.name]
	at := len(same)
	for at > 0 && same[at-1].number > p.number {
		at--
	}
	t.byName[p.name] = slices.Insert(same, at, p)
	t.updateName(p.name)
	t.destinations[p.address] = p
}

// removeDestination undoes addDestination. The name then refers to the newest remaining peer.
func (t *Table[C]) removeDestination(p *Peer[C]) {
	delete(t.destinations, p.address)
	same := slices.DeleteFunc(t.byName[p.name], func(other *Peer[C]) bool { return other == p })
	t.byName[p.name] = same
	if len(same) == 0 {
		delete(t.byName, p.name)
	}
	t.updateName(p.name)
}

// updateName makes a name refer to the newest connected peer that has it. A name that equals another peer's address is
// ignored: peers choose their names, and must not capture the messages of others.
func (t *Table[C]) updateName(name core.Address) {
	same := t.byName[name]
	switch {
	case t.isAddress(name):
	case len(same) == 0:
		delete(t.destinations, name)
	default:
		t.destinations[name] = same[len(same)-1]
	}
}

// isAddress reports whether a name is the address of a remembered peer.
func (t *Table[C]) isAddress(name core.Address) bool {
	id, err := strconv.ParseUint(string(name[strings.LastIndexByte(string(name), '#')+1:]), 16, 64)
	p := t.peers[id]
	return err == nil && p != nil && p.address == name
}
