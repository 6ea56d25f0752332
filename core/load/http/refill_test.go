package http

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// Refill builds a request from an earlier request and a changed target. It must leave the earlier request unchanged.
func TestARefilledRequestEqualsANewOne(t *testing.T) {
	first := load.Target{Method: "POST", URL: "http://shop.example/1", Body: []byte("a")}
	first.Headers = []load.Header{{Name: "Host", Value: "a.example"}}
	original, err := NewRequest(first)
	require.NoError(t, err)
	sent := string(original.text)
	for name, c := range map[string]struct {
		change func(*load.Target)
		valid  bool
	}{
		"path":        {func(x *load.Target) { x.URL = "http://shop.example/2?q=3" }, true},
		"host":        {func(x *load.Target) { x.URL = "http://other.example:81/1" }, true},
		"scheme":      {func(x *load.Target) { x.URL = "https://shop.example/1" }, true},
		"body":        {func(x *load.Target) { x.Body = []byte("longer") }, true},
		"Host header": {func(x *load.Target) { x.Headers = []load.Header{{Name: "Host", Value: "b.example"}} }, true},
		"line break":  {func(x *load.Target) { x.Headers = []load.Header{{Name: "A", Value: "b\nC: d"}} }, false},
		"no URL":      {func(x *load.Target) { x.URL = "http://" }, false},
	} {
		next := first
		c.change(&next)
		got, err := original.Refill(&next)
		require.Equal(t, sent, string(original.text), name)
		if !c.valid {
			require.ErrorAs(t, err, new(*load.FieldError), name)
			continue
		}
		require.NoError(t, err, name)
		want, err := NewRequest(next)
		require.NoError(t, err, name)
		require.Equal(t, want, got, name)
	}
}
