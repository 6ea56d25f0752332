// Checkout is a load test in Go: a worker that runs a workload of its own.
// docs/load/jobs.md shows how to start it.
//
// A user of the shop opens the start page, and then a product. Each of the two is a step, which is counted by its name.
// Any library can take the place of the HTTP client: a step is a function.
//
//simvet:outside it is a program for the machine's clock
package main

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/windtunnel/windtunnel/load"
)

func main() {
	load.Main(map[string]load.Function{"checkout": checkout})
}

func checkout(ctx context.Context, user *load.User) error {
	err := user.Step(ctx, "home", func(ctx context.Context) error { return get(ctx, user, "/") })
	if err != nil {
		return err
	}
	return user.Step(ctx, "product", func(ctx context.Context) error { return get(ctx, user, "/products/7") })
}

func get(ctx context.Context, user *load.User, path string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, user.URL(path), nil)
	if err != nil {
		return err
	}
	answer, err := user.HTTP.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", answer.StatusCode)
	}
	_, err = io.Copy(io.Discard, answer.Body) // a connection is reused only if its response was read
	return err
}
