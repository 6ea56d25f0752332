package transporttest

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/transport"
)

// test is the part of a *testing.T that NewEnv uses.
type test interface {
	Helper()
	Cleanup(func())
	Error(args ...any)
	Fatal(args ...any)
}

// stopTimeout is the time that tasks have to return after the end of a test.
const stopTimeout = 30 * time.Second

// NewEnv starts a real node for the test t, with short random delays that provoke races (transport.Config.Perturb).
// The node is stopped when the test ends. The test fails if a task has panicked, or does not return then.
func NewEnv(t test, name string) core.Env {
	t.Helper()
	node, err := transport.New(transport.Config{Name: name, Perturb: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		if err := node.Stop(ctx); err != nil {
			t.Error(err)
		}
	})
	return node.Env()
}
