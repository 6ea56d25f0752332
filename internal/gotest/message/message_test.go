package message

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMessagesDifferInWordsButNotInValues(t *testing.T) {
	testify := func(folder, err string) string {
		return "\nError Trace:\t" + folder + "/a_test.go:9\n" + folder + "/b_test.go:3\n" +
			"Error:      \tReceived unexpected error:\n" + err + "\nTest:\tTestA"
	}
	for _, c := range []struct {
		a, b    string
		differs bool
	}{
		{"the price has expired", "context deadline exceeded", true},
		{"read: EOF", "read: ErrClosed", true},
		{"timeout", "timeout of the dial", true},
		{`got "no such key"`, `got "connection refused"`, true},
		{"err=EOF", "err=closed", true},
		{testify("/build", "EOF"), testify("/build", "context canceled"), true},
		{testify("/build", "EOF"), testify("/src/shop", "EOF"), false},
		{"took 1.2ms, want 0xc000012", "took 900µs, want 0xc0000ff", false},
		{"open /tmp/TestA12/001: dial 127.0.0.1:80: refused", "open /t/x: dial [::1]:4000: refused", false},
		{`got "b" [a b] {x {y}}, want 1`, `got "c" [b] {z}, want 2`, false},
		{"panic: closed [recovered, repanicked]", "panic: closed", false},
		{"lost\nthen: deadlock", "lost", false},
	} {
		require.Equal(t, c.differs, Of(c.a).Differs(Of(c.b)), "%q and %q", c.a, c.b)
	}
}
