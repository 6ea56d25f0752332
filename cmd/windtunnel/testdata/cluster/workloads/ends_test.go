package workloads

import (
	"context"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// TestEnds ends a workload as the variable END says.
func TestEnds(t *testing.T) {
	c, servers := start(t, "none")
	way := os.Getenv("END")
	c.CheckSet(cluster.Set{
		Servers: servers, For: time.Second,
		Read: func(ctx context.Context, server string) ([]int, error) { return ask(ctx, server, "read") },
		Add: func(ctx context.Context, server string, element int) error {
			switch way {
			case "signal":
				_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			case "exit":
				os.Exit(3)
			case "silent exit":
				syscall.Exit(0)
			case "hang":
				<-ctx.Done()
				return ctx.Err()
			case "another message":
				t.Error("giving up")
			case "refusal":
				return cluster.ErrRefused
			case "skip":
				t.Skip("not now")
			case "child":
				servers[0].Kill()
			}
			return add(ctx, server, element)
		},
	})
}
