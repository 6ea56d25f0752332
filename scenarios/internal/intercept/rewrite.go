package intercept

import (
	"context"

	"github.com/windtunnel/windtunnel/core"
)

// Rewriting wraps the environment of a simulated node, so that each message that it sends passes through rewrite.
func Rewriting(inner core.Env, rewrite func(body []byte) []byte) core.Env {
	return &rewritingEnv{inner.(simulated), rewrite}
}

type rewritingEnv struct {
	simulated
	rewrite func([]byte) []byte
}

// Listen implements core.Env.
func (e *rewritingEnv) Listen(network, address string) (core.Endpoint, error) {
	inner, err := e.simulated.Listen(network, address)
	if err != nil {
		return nil, err //nolint:wrapcheck // the role must get the error unchanged
	}
	return &rewritingEndpoint{inner.(simulatedEndpoint), e.rewrite}, nil
}

type rewritingEndpoint struct {
	simulatedEndpoint
	rewrite func([]byte) []byte
}

// Send implements core.Endpoint.
func (p *rewritingEndpoint) Send(ctx context.Context, to core.Address, m core.Message) error {
	m.Body = p.rewrite(m.Body)
	return p.simulatedEndpoint.Send(ctx, to, m) //nolint:wrapcheck // the role must get the error unchanged
}
