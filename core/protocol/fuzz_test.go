package protocol

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// FuzzDecode decodes arbitrary data as each type of message. The data must be decoded or refused without a panic, and a
// decoded message must survive another round trip unchanged.
func FuzzDecode(f *testing.F) {
	for i, m := range messages() {
		f.Add(uint8(i), []byte{})
		next := uint64(i)
		fillFields(reflect.ValueOf(m).Elem(), &next)
		encoded := wire.Marshal(m)
		f.Add(uint8(i), encoded)
		for _, data := range need.Mutations(need.Of(0, 200), encoded) { // 200 mutations, or none in a quick run
			f.Add(uint8(i), data)
		}
		if n := len(encoded); n > 2 {
			f.Add(uint8(i), encoded[:n/2])
			f.Add(uint8(i), append(bytes.Clone(encoded[n/2:]), encoded[:n/2]...))
		}
	}
	f.Fuzz(func(t *testing.T, which uint8, data []byte) {
		all := messages()
		m := all[int(which)%len(all)]
		if wire.Unmarshal(data, m) != nil {
			return
		}
		encoded := wire.Marshal(m)
		again := messages()[int(which)%len(all)]
		if err := wire.Unmarshal(encoded, again); err != nil {
			t.Fatalf("%T: its own encoding is refused: %v", m, err)
		}
		if !bytes.Equal(encoded, wire.Marshal(again)) {
			t.Fatalf("%T: encoded anew it is not the same", m)
		}
	})
}
