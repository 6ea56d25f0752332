package fields

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/sim"
)

// Use is something that happens to a field with a value other than zero.
type Use uint8

// The uses. Only orders need to be lost and overtaken.
const (
	Sent      Use = 1 << iota // in a message
	Stored                    // written to the ledger
	Restored                  // read from the ledger by a gate that begins to lead
	Lost                      // never received, although a later message on its link was
	Overtaken                 // received after a later message on its link
)

func (u Use) String() string {
	var names []string
	for i, name := range []string{"sent", "stored", "restored", "lost", "overtaken"} {
		if u&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}

// Method names the messages of a method. Response is empty for a notification.
type Method struct {
	Request, Response string
	// IsOrder says that a gate sends the request to a manager, or a manager to a worker. HasOrders says the same of the
	// response.
	IsOrder, HasOrders bool
}

// Protocol says which messages the nodes send and store.
type Protocol struct {
	Frame   string            // the message of package rpc that contains the other messages
	Methods map[string]Method // by name
	Records map[string]string // the message of each kind of record, by a part of the record's key
}

// Coverage records the uses of fields in any number of runs. Runs may be concurrent with each other, but not with
// its other methods.
type Coverage struct {
	schema   Schema
	protocol Protocol

	mu      sync.Mutex
	seen    map[string]Use // by the name of a field, or of a message that is an order
	wants   map[string]Use
	excused map[string]Use
	users   map[user]bool
}

// user is a scenario that has used a field in any way.
type user struct{ scenario, name string }

// NewCoverage returns the coverage before any run.
func NewCoverage(schema Schema, p Protocol) *Coverage {
	c := &Coverage{schema: schema, protocol: p, seen: map[string]Use{}, wants: map[string]Use{}}
	c.excused, c.users = map[string]Use{}, map[user]bool{}
	messages, orders := []string{p.Frame}, []string(nil)
	for _, name := range slices.Sorted(maps.Keys(p.Methods)) {
		m := p.Methods[name]
		messages = append(messages, m.Request, m.Response)
		if m.IsOrder {
			orders, c.wants[name] = append(orders, m.Request), Lost|Overtaken
		}
		if m.HasOrders {
			orders, c.wants[invariant.ResponseTo+name] = append(orders, m.Response), Lost|Overtaken
		}
	}
	schema.each(messages, func(f *Field) { c.wants[f.Name] |= Sent })
	schema.each(slices.Collect(maps.Values(p.Records)), func(f *Field) { c.wants[f.Name] |= Stored | Restored })
	schema.each(orders, func(f *Field) {
		if changesOrder(f) {
			c.wants[f.Name] |= Lost | Overtaken
		}
	})
	// A type that is in no message and no record shows that Protocol is out of date.
	schema.each(slices.Collect(maps.Keys(schema)), func(f *Field) {
		if c.wants[f.Name] == 0 {
			c.wants[f.Name] = Sent
		}
	})
	return c
}

// changesOrder reports whether a field makes another kind of order of its message: it is a flag of the protocol, or it
// has a level of backpressure, cancellations or changes of the load.
func changesOrder(f *Field) bool {
	return strings.HasPrefix(f.Name, "protocol.") && (f.IsFlag || strings.HasSuffix(f.Name, ".Level")) ||
		f.Message == "stops.List" || f.Message == "load.Change"
}

// Excuse drops the need for some uses of a field. It returns false if there was no such need.
func (c *Coverage) Excuse(name string, uses Use) bool {
	wasWanted := c.wants[name]&uses == uses
	c.wants[name] &^= uses
	c.excused[name] |= uses
	return wasWanted
}

// Missing returns a line for each field or order that lacks a use.
func (c *Coverage) Missing() []string {
	return list("%s is never %v", c.wants, func(name string) Use { return c.wants[name] &^ c.seen[name] })
}

// Refuted returns a line for each field that has had an excused use.
func (c *Coverage) Refuted() []string {
	return list("%s was %v", c.excused, func(name string) Use { return c.excused[name] & c.seen[name] })
}

func list(format string, names map[string]Use, usesOf func(name string) Use) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if uses := usesOf(name); uses != 0 {
			lines = append(lines, fmt.Sprintf(format, name, uses))
		}
	}
	return lines
}

// MayHelp reports whether a scenario has used a field that still lacks another use.
func (c *Coverage) MayHelp(scenario string) bool {
	for name, uses := range c.wants {
		if uses&^c.seen[name] != 0 && c.users[user{scenario, name}] {
			return true
		}
	}
	return false
}

// Run watches one run.
type Run struct {
	*Coverage
	kinds  invariant.MessageKinds
	uses   map[*Field]Use
	orders orders
}

// Watch begins to watch the messages of a World. It changes nothing of the run.
func (c *Coverage) Watch(w *sim.World) *Run {
	r := &Run{Coverage: c, kinds: invariant.MessageKinds{}, uses: map[*Field]Use{}}
	w.AddRule("fields", func(p sim.Packet) sim.Verdict {
		r.send(p)
		return sim.NextRule()
	})
	w.ObserveMessages(func(e sim.Exchange) {
		if e.Received {
			r.orders.receive(e.Node, e.Message.Body)
		}
	})
	return r
}

func (r *Run) send(p sim.Packet) {
	name, body := r.kinds.Open(p.Body)
	method, isResponse := strings.CutPrefix(name, invariant.ResponseTo)
	m := r.protocol.Methods[method]
	message, isOrder := m.Request, m.IsOrder
	if isResponse {
		message, isOrder = m.Response, m.HasOrders
	}
	r.mark(r.protocol.Frame, p.Body, Sent)
	r.mark(message, body, Sent)
	if !isOrder {
		return
	}
	names := []string{name}
	r.schema.eachSet(message, body, func(f *Field) {
		if changesOrder(f) {
			names = append(names, f.Name)
		}
	})
	r.orders.send(p.Link, p.Body, names)
}

// Record is called for each record that a gate writes to its ledger, or reads from it.
func (r *Run) Record(key string, value []byte, isRead bool) {
	use := Stored
	if isRead {
		use = Restored
	}
	for part, message := range r.protocol.Records {
		if strings.Contains("^"+key, part) {
			r.mark(message, value, use)
		}
	}
}

func (r *Run) mark(message string, encoding []byte, use Use) {
	r.schema.eachSet(message, encoding, func(f *Field) { r.uses[f] |= use })
}

// End adds the run to the coverage.
func (r *Run) End(scenario string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for f, use := range r.uses {
		r.seen[f.Name] |= use
		r.users[user{scenario, f.Name}] = true
	}
	for name, use := range r.orders.fates() {
		r.seen[name] |= use
		r.users[user{scenario, name}] = true
	}
}
