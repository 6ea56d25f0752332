package http

import (
	"cmp"
	"context"
	"strconv"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/load/targets"
)

// Config configures an Engine or a Client.
type Config struct {
	// MaxAnswer is how many bytes of a response's body are read: 1 KiB to 1 GiB; 0: 64 MiB.
	MaxAnswer int64
	// MaxIdle is how many idle connections to one origin a Client keeps; 0: load.DefaultMaxInFlight. An Engine keeps
	// as many as its assignment may have in flight.
	MaxIdle int
	// Targets are the targets to which requests may be sent; nil: all.
	Targets *targets.Rules
}

// withDefaults adds the defaults. The error is a *load.FieldError.
func (c Config) withDefaults() (Config, error) {
	c.MaxAnswer = cmp.Or(c.MaxAnswer, 64<<20)
	if c.MaxAnswer < 1<<10 || c.MaxAnswer > 1<<30 {
		return c, &load.FieldError{
			Field: "max_answer", Value: strconv.FormatInt(c.MaxAnswer, 10),
			Want: "0 (67108864), or 1024 to 1073741824",
		}
	}
	c.MaxIdle = cmp.Or(c.MaxIdle, load.DefaultMaxInFlight)
	if c.MaxIdle < 1 || c.MaxIdle > load.MaxInFlight {
		return c, &load.FieldError{Field: "max_idle", Value: strconv.Itoa(c.MaxIdle), Want: "0 (1000) to 100000"}
	}
	return c, nil
}

// Engine sends real requests. Each run has its own connections.
type Engine struct {
	config Config
	dial   dialer // replaces DialAllowed in tests
}

// New returns an engine, or a *load.FieldError for an invalid config.
func New(config Config) (*Engine, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	return &Engine{config: config}, nil
}

// Run implements load.Engine.
func (e *Engine) Run(ctx context.Context, env core.Env, a load.Assignment, to load.Recorder) error {
	if err := a.Validate(); err != nil {
		return err
	}
	if a.Target.Iteration != nil {
		return &load.FieldError{Field: "engine", Value: "http", Want: "steps, for iterations"}
	}
	request, err := NewRequest(a.Target)
	if err != nil {
		return err
	}
	// Not a child of ctx: requests in flight when ctx ends still get the drain time.
	requestCtx, abandon := context.WithCancel(context.Background())
	defer abandon()
	client, err := NewClientFor(requestCtx, env, e.config, a)
	if err != nil {
		return err
	}
	defer client.Close()
	if e.dial != nil {
		client.Dial = e.dial
	}
	if err := client.CheckTarget(ctx, request); err != nil {
		return err
	}
	sender := sender{client: client, request: request, to: to, provider: newProvider(a)}
	sender.requests, _ = to.(load.RequestRecorder)
	sender.exchangesTo, _ = to.(load.ExchangeRecorder)
	return arrivals.Run(ctx, env, a, to, sender.send, abandon)
}
