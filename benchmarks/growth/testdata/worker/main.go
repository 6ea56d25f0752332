// Command worker has a workload in Go that sends nothing.
package main

import (
	"context"

	"github.com/windtunnel/windtunnel/load"
)

func main() {
	load.Main(map[string]load.Function{"visit": func(ctx context.Context, user *load.User) error {
		return user.Step(ctx, "think", func(context.Context) error { return nil })
	}})
}
