// Command workload is a worker for the plans with a function. Its functions leave the status of a response to the
// worker, as the manual's first example did when it was released.
package main

import (
	"context"
	"fmt"
	"io"

	"github.com/windtunnel/windtunnel/load"
)

func main() { load.Main(map[string]load.Function{"a": twoSteps("a"), "b": twoSteps("b")}) }

func twoSteps(workflow string) load.Function {
	return func(ctx context.Context, user *load.User) error {
		for _, step := range []string{workflow + "1", workflow + "2"} {
			err := user.Step(ctx, step, func(context.Context) error {
				response, err := user.HTTP.Get(user.URL(fmt.Sprintf("/%s/%s/%d", workflow, step, user.Iteration)))
				if err != nil {
					return err
				}
				defer response.Body.Close()
				_, err = io.Copy(io.Discard, response.Body)
				return err
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
}
