package program

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGoroutinesParsesAStackDump(t *testing.T) {
	const stack = "goroutine 7 [chan send (durable), 2 minutes, synctest bubble 3]:\nexample.com/a.F(0x1)\n" +
		"\tC:/my files/a.go:12 +0x1d\ncreated by example.com/a.(*T).Start in goroutine 5\n\tC:/my files/b.go:4 +0x2"
	require.Equal(t, []Goroutine{{
		ID: 7, Parent: 5, Bubble: 3, State: "chan send", File: "C:/my files/a.go", Line: 12,
		Creator: "example.com/a.(*T).Start", Origin: "b.go:4", Stack: stack,
	}}, Goroutines(stack+"\n\nno stack\n"))
	require.Empty(t, Goroutines(""))
}
