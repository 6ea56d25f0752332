// Grpc is a load test of a gRPC service: a worker that asks for the service's health. Replace the call by one of your
// own generated client.
//
//	windtunnel run examples/protocols/grpc/job.yaml --program ./examples/protocols/grpc
package main

import (
	"context"
	"errors"
	"net/url"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/windtunnel/windtunnel/load"
)

func main() {
	load.Main(map[string]load.Function{"health": health})
}

// connections has a connection for each target. All users share it, as the goroutines of a real client do.
var connections sync.Map

func connect(user *load.User) (*grpc.ClientConn, error) {
	target, err := url.Parse(user.URL("/"))
	if err != nil {
		return nil, err
	}
	dial, _ := connections.LoadOrStore(target.Host, sync.OnceValues(func() (*grpc.ClientConn, error) {
		return grpc.NewClient(target.Host, grpc.WithTransportCredentials(insecure.NewCredentials()))
	}))
	return dial.(func() (*grpc.ClientConn, error))()
}

func health(ctx context.Context, user *load.User) error {
	connection, err := connect(user)
	if err != nil {
		return err
	}
	answer, err := grpc_health_v1.NewHealthClient(connection).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
	if err != nil {
		return errors.New(status.Code(err).String()) // a text that is the same for all failures of a kind
	}
	if answer.Status != grpc_health_v1.HealthCheckResponse_SERVING {
		return errors.New(answer.Status.String())
	}
	return nil
}
