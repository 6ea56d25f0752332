package wire_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core/wire"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
)

type plainEntry struct {
	Term  uint8
	Value string
}

// handWritten has a field that only its Fields can send.
type handWritten struct{ n int }

func (h *handWritten) Fields(c *wire.Coder) { wire.Int(c, 7, &h.n) }

type plainState struct {
	Leads   bool
	Small   int8
	Lease   time.Duration
	Share   float64
	Bytes   []byte
	Last    plainEntry
	Log     []plainEntry
	Rows    [][]int
	Vote    *int
	Clock   map[string]uint64
	Pending map[int]*plainEntry
	ID      [4]byte
	Pair    [2][]plainEntry
	ByID    map[[2]byte][2]int
}

// wire.Plain makes a message of an ordinary Go value by reflection, so that its type needs no Fields method.
func TestPlainValuesRoundTrip(t *testing.T) {
	sent := plainState{
		Leads: true, Small: -128, Lease: time.Second, Share: 0.5, Bytes: []byte{0}, Last: plainEntry{1, "a"},
		Log: []plainEntry{{}, {2, "b"}}, Rows: [][]int{nil, {0, -1}}, Vote: new(0),
		Clock: map[string]uint64{"": 0, "b": 2, "a": 1}, Pending: map[int]*plainEntry{-1: {}, 0: nil, 1: {3, "c"}},
		ID: [4]byte{3: 1}, Pair: [2][]plainEntry{1: {{}}},
		ByID: map[[2]byte][2]int{{}: {}, {0, 1}: {0, 2}, {1, 0}: {3}},
	}
	var received plainState
	require.NoError(t, wire.Unmarshal(wire.Marshal(wire.Plain(&sent)), wire.Plain(&received)))
	require.Equal(t, sent, received)
	require.NoError(t, wire.Unmarshal(nil, wire.Plain(&received)))
	require.Zero(t, received, "decoding sets every field")
}

func TestPlainKeepsTheInstantOfATime(t *testing.T) {
	type date time.Time
	type lease struct {
		Until time.Time
		Days  []date
	}
	zone := time.FixedZone("east", 3600)
	for _, at := range []time.Time{{}, time.Unix(0, 0), time.Date(2026, 1, 2, 3, 4, 5, 6, zone), time.Unix(-1e11, 1)} {
		var received lease
		encoded := wire.Marshal(wire.Plain(&lease{at, []date{date(at)}}))
		require.NoError(t, wire.Unmarshal(encoded, wire.Plain(&received)))
		require.Equal(t, lease{at.UTC(), []date{date(at.UTC())}}, received)
	}
	require.Empty(t, wire.Marshal(wire.Plain(&lease{})))
}

func TestPlainEncodingIsCanonical(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sent := rapid.Make[plainState]().Draw(t, "state")
		encoded := wire.Marshal(wire.Plain(&sent))
		var received plainState
		require.NoError(t, wire.Unmarshal(encoded, wire.Plain(&received)))
		require.Equal(t, encoded, wire.Marshal(wire.Plain(&received)))
		if len(encoded) > 0 {
			encoded[rapid.IntRange(0, len(encoded)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
			require.NotPanics(t, func() { _ = wire.Unmarshal(encoded, wire.Plain(&received)) })
		}
	})
}

func TestPlainFieldsAreNumberedInOrder(t *testing.T) {
	type newer struct {
		Term  uint8
		Value string
		Own   handWritten
	}
	encoded := wire.Marshal(wire.Plain(&newer{5, "a", handWritten{1}}))
	require.Equal(t, []byte{1 << 3, 5, 2<<3 | 2, 1, 'a', 3<<3 | 2, 2, 7 << 3, 2}, encoded)
	var earlier plainEntry
	require.NoError(t, wire.Unmarshal(encoded, wire.Plain(&earlier)))
	require.Equal(t, plainEntry{5, "a"}, earlier)
}

func TestPlainRefusesMalformedInput(t *testing.T) {
	type chain struct{ Next *chain }
	var long *chain
	for range wire.MaxDepth + 2 {
		long = &chain{long}
	}
	twice := wire.Marshal(wire.Plain(&[]plainEntry{{1, "a"}, {1, "b"}}))
	for reason, err := range map[string]error{
		"too large":              wire.Unmarshal(wire.Marshal(wire.Plain(new(128))), wire.Plain(new(int8))),
		"too large for its type": wire.Unmarshal([]byte{1 << 3, 0x80, 2}, wire.Plain(new(uint8))),
		"a key is repeated":      wire.Unmarshal(twice, wire.Plain(new(map[uint8]string))),
		"has 3 bytes: want 2":    wire.Unmarshal(wire.Marshal(wire.Plain(new("abc"))), wire.Plain(new([2]byte))),
		"not all zero":           wire.Unmarshal(wire.Marshal(wire.Plain(new("\x00"))), wire.Plain(new([1]byte))),
		"a second or more":       wire.Unmarshal(wire.Marshal(wire.Plain(&[2]uint{1, 1e9})), wire.Plain(&time.Time{})),
		"repeated":               wire.Unmarshal(twice, wire.Plain(new(*plainEntry))),
		"nested more than":       wire.Unmarshal(wire.Marshal(wire.Plain(long)), wire.Plain(new(chain))),
	} {
		require.ErrorIs(t, err, wire.ErrMalformed, reason)
		require.ErrorContains(t, err, reason)
	}
}

func TestPlainNamesTheFieldThatItCannotSend(t *testing.T) {
	type hidden struct{ term int }
	type outer struct{ Log []struct{ Command any } }
	require.PanicsWithError(t, "wire: wire_test.hidden.term is not exported, and would not be sent: export the field, "+
		"or replace wire_test.hidden", func() { wire.Plain(&hidden{term: 1}) })
	require.PanicsWithError(t, "wire: wire_test.outer.Log.Command has type interface {}: want a bool, an integer, "+
		"a float64, a string, a time.Time, or a struct, array, slice, map or pointer of these",
		func() { wire.Plain(&outer{}) })
	require.PanicsWithError(t, "wire: map[bool]int has keys of type bool: want integers, strings or arrays of bytes",
		func() { wire.Plain(new(map[bool]int)) })
}

// These types embed a struct with a Fields method. The promoted types inherit that method, which omits their other
// fields. The declared types have a Fields method of their own.
type (
	Header struct{ ID uint64 }
	Marker struct{}

	promoted struct {
		Header
		Amount int
	}
	promotedGeneric[T any] struct {
		Amount T
		*Header
	}
	promotedEmpty struct {
		Marker
		Amount int
	}
	declared               promoted
	declaredByValue        promoted
	declaredGeneric[T any] promoted
)

func (h *Header) Fields(c *wire.Coder)             { c.Uint64(1, &h.ID) }
func (Marker) Fields(*wire.Coder)                  {}
func (d *declared) Fields(c *wire.Coder)           { wire.Int(c, 1, &d.Amount) }
func (d declaredByValue) Fields(c *wire.Coder)     { wire.Int(c, 1, &d.Amount) }
func (d *declaredGeneric[T]) Fields(c *wire.Coder) { wire.Int(c, 1, &d.Amount) }

func TestPlainRefusesAPromotedMethodThatOmitsFields(t *testing.T) {
	require.PanicsWithError(t, "wire: wire_test.promoted.Amount would not be sent by the Fields method of the "+
		"embedded Header: name the embedded field, or give wire_test.promoted a Fields method",
		func() { wire.Plain(new(promoted)) })
	require.Panics(t, func() { wire.Plain(new(map[int][]*promoted)) })
	require.Panics(t, func() { wire.Plain(new(struct{ promoted })) })
	require.Panics(t, func() { wire.Plain(new(promotedGeneric[int])) })
	require.Panics(t, func() { wire.Plain(new(promotedEmpty)) })
	for _, m := range []wire.Message{
		wire.Plain(&struct{ Header }{Header{2}}), wire.Plain(&declared{Amount: 1}),
		wire.Plain(&declaredByValue{Amount: 1}), wire.Plain(&declaredGeneric[int]{Amount: 1}),
	} {
		require.Equal(t, []byte{1 << 3, 2}, wire.Marshal(m), "%T", m)
	}
}

func TestAStoredValueOfAnySizeIsReadable(t *testing.T) {
	type tree struct {
		Below map[string]*tree
		Flags []bool
	}
	stored, read := &tree{Flags: make([]bool, wire.MaxElements+1)}, new(tree)
	for range 10 * wire.MaxDepth {
		stored = &tree{Below: map[string]*tree{"a": stored}}
	}
	require.NoError(t, wire.UnmarshalStored(wire.Marshal(wire.Plain(stored)), wire.Plain(read)))
	require.Equal(t, stored, read)
}

// A call of package rpc encodes and decodes four such messages, so each allocation slows every simulated run.
func TestPlainAllocatesNothingForEachField(t *testing.T) {
	type pair struct{ First, Second plainEntry }
	in, out, scratch := pair{plainEntry{1, "one"}, plainEntry{2, "two"}}, pair{}, new(wire.Scratch)
	allocations := testing.AllocsPerRun(10, func() {
		_ = scratch.Unmarshal(scratch.Marshal(wire.Plain(&in)), wire.Plain(&out))
	})
	require.Equal(t, in, out)
	require.LessOrEqual(t, allocations, 3.0, "two messages, and the bytes")
}
