package load

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/certificates"
	"github.com/windtunnel/windtunnel/transport"
)

// join gets the worker's certificate with the token in Worker.Join. ctx bounds the wait for it. The certificate is then
// renewed in the background until renewing ends. Without a token, join returns nil.
func (w Worker) join(ctx, renewing context.Context, log *slog.Logger) (*transport.TLS, error) {
	if w.Join == "" {
		return nil, nil
	}
	token, err := certificates.ParseToken(w.Join)
	if err != nil {
		return nil, fmt.Errorf("join: %w", err)
	}
	member, err := certificates.Join(ctx, certificates.Config{
		Role: certificates.Worker, Name: w.Name, Via: strings.Split(w.Manager, ","), Now: time.Now, Log: log,
	}, token)
	if err != nil {
		return nil, fmt.Errorf("join: %w", err)
	}
	go member.Run(renewing)
	return member.TLS(), nil
}
