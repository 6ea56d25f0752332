package wire_test

import (
	"strings"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// FuzzUnmarshal checks that any input is either refused or, except for unknown fields, the one encoding of its value.
func FuzzUnmarshal(f *testing.F) {
	full := wire.Marshal(&outer{
		U: 1, I: -1, B: true, D: time.Second, F: 1.5, Hash: 1 << 63, Color: 3, Cores: -4, S: "s",
		Blob:  []byte("b"),
		Names: []string{"", "n"}, Typed: []name{"t"}, Deltas: []uint64{0, 300},
		In:    inner{N: 1, Sub: make([]inner, 2)},
		Maybe: &inner{}, List: []inner{{Name: name(strings.Repeat("x", 200))}}, Last: 300,
	})
	need.AddSeeds(f, []byte{}, full, field(16, "\x12\x05a"), []byte{0x88, 0x00, 0x01})
	f.Fuzz(func(t *testing.T, b []byte) { requireCanonical(t, b) })
}
