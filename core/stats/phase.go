package stats

import (
	"iter"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Phases are the parts of a request's service time, in their order. A phase that a request did not have is 0. If all
// are 0, the phases were not measured.
type Phases struct {
	Lookup    time.Duration // DNS lookup of the target's name
	Connect   time.Duration // until there was a connection, which another request may have made
	TLS       time.Duration // the TLS handshake
	FirstByte time.Duration // from the connection to the first byte of the response: sending, and the target's work
	Transfer  time.Duration // to the last byte of the response
}

// PhaseTimes are the distributions of the phases. Each includes only the requests that had the phase: a request over an
// existing connection has no Lookup, Connect or TLS.
type PhaseTimes struct {
	Lookup, Connect, TLS, FirstByte, Transfer Sketch
}

// All iterates over the phases in their order, with their names in results.
func (p *PhaseTimes) All() iter.Seq2[string, *Sketch] {
	return func(yield func(string, *Sketch) bool) {
		_ = yield("lookup", &p.Lookup) && yield("connect", &p.Connect) && yield("tls", &p.TLS) &&
			yield("first_byte", &p.FirstByte) && yield("transfer", &p.Transfer)
	}
}

// Fields implements wire.Message.
func (p *PhaseTimes) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &p.Lookup)
	wire.Nested(c, 2, &p.Connect)
	wire.Nested(c, 3, &p.TLS)
	wire.Nested(c, 4, &p.FirstByte)
	wire.Nested(c, 5, &p.Transfer)
}

// add counts a sample. Every response counts in Transfer, even with a duration of 0.
func (p *PhaseTimes) add(s *Sample) {
	for _, phase := range [...]struct {
		to   *Sketch
		took time.Duration
	}{{&p.Lookup, s.Phases.Lookup}, {&p.Connect, s.Phases.Connect}, {&p.TLS, s.Phases.TLS},
		{&p.FirstByte, s.Phases.FirstByte}} {
		if phase.took > 0 {
			phase.to.Add(phase.took)
		}
	}
	if s.Status != 0 || s.Phases.Transfer > 0 {
		p.Transfer.Add(s.Phases.Transfer)
	}
}

// Plus returns the phases of two sets of requests, of which one or both may be nil. It may change and return p, and
// keeps no reference to o. Counts that exceed 64 bits, which only a faulty peer can report, are not added.
func (p *PhaseTimes) Plus(o *PhaseTimes) *PhaseTimes {
	if o == nil {
		return p
	}
	if p == nil {
		return o.clone()
	}
	p.Lookup.Merge(&o.Lookup)
	p.Connect.Merge(&o.Connect)
	p.TLS.Merge(&o.TLS)
	p.FirstByte.Merge(&o.FirstByte)
	p.Transfer.Merge(&o.Transfer)
	return p
}

func (p *PhaseTimes) clone() *PhaseTimes {
	if p == nil {
		return nil
	}
	return &PhaseTimes{
		p.Lookup.Clone(), p.Connect.Clone(), p.TLS.Clone(), p.FirstByte.Clone(), p.Transfer.Clone(),
	}
}

func (p *PhaseTimes) reset() {
	if p != nil {
		for _, s := range p.All() {
			s.Reset()
		}
	}
}

// memory returns the size of the sketches in bytes.
func (p *PhaseTimes) memory() (n int) {
	if p == nil {
		return 0
	}
	for _, s := range p.All() {
		n += s.memory()
	}
	return n
}

// longest returns the greatest number of samples that one of the phases has.
func (p *PhaseTimes) longest() (n uint64) {
	if p == nil {
		return 0
	}
	for _, s := range p.All() {
		n = max(n, s.count)
	}
	return n
}
