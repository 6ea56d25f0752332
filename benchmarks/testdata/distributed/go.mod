module example.com/distributed

go 1.27.0

require (
	github.com/nats-io/nats.go v1.51.0
	github.com/windtunnel/windtunnel v0.0.0
)

replace github.com/windtunnel/windtunnel => ../windtunnel
