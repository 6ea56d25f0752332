package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/certificates"
)

// CertificateFlags name the files of a certificate that was issued outside of windtunnel, as an alternative to --join.
type CertificateFlags struct {
	TLSCert string `name:"tls-cert" help:"This node's certificate, PEM." placeholder:"FILE"`
	TLSKey  string `name:"tls-key" help:"Its private key, PEM." placeholder:"FILE"`
	TLSCA   string `name:"tls-ca" help:"The authorities that issue certificates of nodes, PEM." placeholder:"FILE"`
}

// JoinFlag is the token with which a node gets a certificate.
type JoinFlag struct {
	Join string `help:"Token of the cluster, or @FILE with it: see windtunnel token." placeholder:"TOKEN"`
}

// Check returns an error if the flags contradict each other, or are incomplete.
func (f CertificateFlags) Check(join JoinFlag) error {
	switch {
	case f == CertificateFlags{}:
		return nil
	case f.TLSCert == "" || f.TLSKey == "" || f.TLSCA == "":
		return errors.New("--tls-cert, --tls-key and --tls-ca are needed together")
	case join.Join != "":
		return errors.New("--join (or WINDTUNNEL_JOIN) gets a certificate: leave out that, or --tls-cert")
	}
	return nil
}

// Member returns the certificate holder of this process, from certificate files or a --join token. It returns nil if
// the flags give neither.
func (f CertificateFlags) Member(ctx context.Context, config certificates.Config, join JoinFlag) (
	*certificates.Member, error,
) {
	if err := f.Check(join); err != nil {
		return nil, exitcode.With(exitcode.Usage, err)
	}
	switch {
	case f != CertificateFlags{}:
		m, err := certificates.FromFiles(config, certificates.Files{
			Certificate: f.TLSCert, Key: f.TLSKey, Authorities: f.TLSCA,
		})
		if err != nil {
			return nil, exitcode.With(exitcode.Usage, err)
		}
		return m, nil
	case join.Join == "":
		return nil, nil
	}
	text, err := certificates.TokenText(join.Join)
	if err != nil {
		return nil, exitcode.With(exitcode.Usage, fmt.Errorf("--join: %w", err))
	}
	token, err := certificates.ParseToken(text)
	if err != nil {
		return nil, exitcode.With(exitcode.Usage, fmt.Errorf("--join: %w", err))
	}
	m, err := certificates.Join(ctx, config, token)
	if err != nil {
		return nil, exitcode.With(exitcode.NotStarted, err)
	}
	return m, nil
}

// Use secures the connections of this process with m's certificate, and keeps renewing the certificate. It does nothing
// if m is nil.
func (c *Process) Use(m *certificates.Member) {
	if m != nil {
		c.Member, c.TLS = m, m.TLS()
		go m.Run(c.StopNow)
	}
}

// ConnectSecurely gets the certificate for a client's connections to a gate, from the --join or --tls-* flags. It does
// nothing if the process already uses TLS.
func (c *Process) ConnectSecurely(gate string, join JoinFlag, files CertificateFlags) error {
	if c.TLS != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.Ctx, cmp.Or(c.JoinWithin, ResponseTimeout(core.Address(gate))))
	defer cancel()
	m, err := files.Member(ctx, certificates.Config{
		Role: certificates.Client, Name: certificates.Client, Via: strings.Split(gate, ","), Now: time.Now,
		Log: c.Logger(false),
	}, join)
	switch {
	case err == nil:
		c.Use(m)
	case c.Ctx.Err() != nil:
		err = fmt.Errorf("interrupted before the gate at %s gave a certificate", gate)
		return exitcode.With(exitcode.Cancelled, err)
	}
	return err
}
