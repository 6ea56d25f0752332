package certificates

import (
	"context"
	"crypto/x509"
	"errors"
	"time"
)

// failoverDelay is how long a node may take to respond before the next node is asked, too. It is far shorter than
// joinTimeout, because a manager that forwards a request must try all its gates within the timeout of one handshake.
const failoverDelay = time.Second

// askAny sends a request to the nodes in turn, and returns the first response that is a certificate or a refusal. The
// next node is asked when one has failed, or has not responded within failoverDelay. A slow node may still respond
// until its own deadline. Asking several is harmless, because a gate keeps nothing of a request.
func askAny(ctx context.Context, nodes []string, check func([]*x509.Certificate) error, r request) (response, error) {
	if len(nodes) == 0 {
		return response{}, errors.New("no node is known that provides certificates")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type outcome struct {
		node int
		got  response
		err  error
	}
	outcomes, errs := make(chan outcome, len(nodes)), make([]error, len(nodes))
	ask := func(node int) {
		got, err := exchange(ctx, nodes[node], check, r)
		if err == nil && got.Failed != "" {
			err = errors.New(got.Failed)
		}
		outcomes <- outcome{node, got, err}
	}
	for asked, failed := 0, 0; failed < len(nodes); {
		if asked < len(nodes) {
			go ask(asked)
			asked++
		}
		select {
		case <-time.After(failoverDelay):
		case o := <-outcomes:
			if o.err == nil {
				return o.got, nil
			}
			errs[o.node] = o.err
			failed++
		}
	}
	return response{}, errors.Join(errs...)
}
