package http

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/targets"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/errno"
)

// failure is why a request has no complete response.
type failure struct {
	outcome stats.Outcome
	reason  stats.Reason // set if the outcome is NotSent
	cause   string
	err     error // an example without secrets; may be nil
	// resends is how often the request can be sent again, because the target certainly has not processed it.
	resends int
	// written means that part of the request was written to the network.
	written bool
	// endedBeforeWrite means that the shared HTTP/2 connection ended after it had carried other requests, and before
	// this request was written.
	endedBeforeWrite bool
}

// Causes of failures. Each is counted separately, so they contain no addresses or numbers.
const (
	causeRefused     = "connection refused"
	causeReset       = "connection reset"
	causeBroken      = "connection broken"
	causeClosed      = "connection closed without an answer"
	causeCutOff      = "answer cut off"
	causeMalformed   = "malformed answer"
	causeConnectTime = "timeout connecting"
	causeUnreachable = "no route to the target"
	causeConnect     = "connecting failed"
	causeNotAllowed  = "target not allowed by the worker"
	causeProxy       = "refused by the proxy"
	causeNoHost      = "no such host"
	causeDNS         = "DNS lookup failed"
	causeAuthority   = "certificate signed by unknown authority"
	causeExpired     = "certificate expired or not yet valid"
	causeWrongHost   = "certificate is for another host"
	causeCertificate = "certificate not accepted"
	causeNoTLS       = "the target does not speak TLS"
	causeTLS         = "TLS handshake failed"
	causeNoPorts     = "no free port on the load generator"
	causeNoMemory    = "no memory for connections on the load generator"
	causeNoneFree    = "no connection was free: the maximum of connections was in use"
	causeGivenUp     = "given up before the answer"
	causeNoHTTP2     = "the target does not speak HTTP/2"
	causeGoAway      = "connection ended by the target (GOAWAY)"

	causeRefusedStream = "stream refused by the target"
	causeLongHeader    = "header is longer than the target accepts"
	causeResetStream   = "stream reset by the target"

	causeTooManyHops = "too many redirects"
	causeOtherHost   = "redirect to another host: not followed"
	causeNoLocation  = "redirect without a usable address"
)

// unconnected returns the failure of a request that could not connect. No part of the request was sent.
func unconnected(err error) *failure {
	if cause := exhausted(err); cause != "" {
		return &failure{outcome: stats.NotSent, reason: stats.NoResources, cause: cause, err: err}
	}
	return &failure{outcome: stats.Failed, cause: connectCause(err), err: err}
}

// noConnection returns the failure of a request that has waited for a connection until its timeout.
func noConnection() *failure {
	return &failure{outcome: stats.Failed, cause: causeNoneFree}
}

// exhausted names the resource that the load generator ran out of; it is empty if that was not the reason.
func exhausted(err error) string {
	for _, x := range []struct {
		errno syscall.Errno
		cause string
	}{
		{syscall.EMFILE, load.CauseNoFiles}, {syscall.ENFILE, load.CauseNoFiles},
		{syscall.EADDRNOTAVAIL, causeNoPorts}, {syscall.EADDRINUSE, causeNoPorts},
		{syscall.ENOMEM, causeNoMemory}, {syscall.ENOBUFS, causeNoMemory},
	} {
		var lookup *net.DNSError // a DNSError keeps only the text of its cause
		if errno.Is(err, x.errno) || errors.As(err, &lookup) && strings.HasSuffix(lookup.Err, x.errno.Error()) {
			return x.cause
		}
	}
	return ""
}

func connectCause(err error) string {
	var (
		lookup  *net.DNSError
		refused *targets.NotAllowedError
		proxy   *proxyError
	)
	switch {
	case errors.As(err, &refused), errors.Is(err, errTargetUnchecked):
		return causeNotAllowed
	case errors.As(err, &proxy):
		return causeProxy
	case errors.Is(err, errNoHTTP2), isAlert(err) && strings.Contains(err.Error(), "no application protocol"):
		return causeNoHTTP2
	case errors.As(err, &lookup) && lookup.IsNotFound:
		return causeNoHost
	case errors.As(err, &lookup):
		return causeDNS
	case isTimeout(err):
		return causeConnectTime
	case errno.Is(err, syscall.ECONNREFUSED):
		return causeRefused
	case errno.Is(err, syscall.ECONNRESET), errno.Is(err, syscall.EPIPE):
		return causeReset
	case errno.Is(err, syscall.EHOSTUNREACH), errno.Is(err, syscall.ENETUNREACH):
		return causeUnreachable
	}
	return certificateCause(err)
}

func certificateCause(err error) string {
	var (
		authority x509.UnknownAuthorityError
		host      x509.HostnameError
		invalid   x509.CertificateInvalidError
		other     *tls.CertificateVerificationError
		noTLS     tls.RecordHeaderError
	)
	switch {
	case errors.As(err, &authority):
		return causeAuthority
	case errors.As(err, &host):
		return causeWrongHost
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return causeExpired
	case errors.As(err, &invalid), errors.As(err, &other):
		return causeCertificate
	case errors.As(err, &noTLS):
		return causeNoTLS
	case isAlert(err), errors.Is(err, io.EOF):
		return causeTLS
	}
	return causeConnect
}

// unanswered returns the failure of a request that was written, at least in part, but has no complete response. begun
// says that a part of the response has arrived.
func unanswered(err error, begun bool) *failure {
	f := &failure{outcome: stats.Unknown, written: true}
	var other *net.OpError
	switch {
	case isTimeout(err):
		f.cause = load.CauseTimeout
	case errno.Is(err, syscall.ECONNRESET), errno.Is(err, syscall.EPIPE):
		f.cause, f.err = causeReset, err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		f.cause = causeClosed
		if begun {
			f.cause = causeCutOff
		}
	case isAlert(err) && !begun: // for example because the target requires a client certificate
		f.outcome, f.cause, f.err = stats.Failed, causeTLS, err
	case errors.As(err, &other):
		f.cause, f.err = causeBroken, err
	default:
		// The error's text may quote the response, which must not be shown.
		f.outcome, f.cause = stats.Failed, causeMalformed
	}
	return f
}

// isAlert reports whether the target ended TLS with an alert.
func isAlert(err error) bool {
	var alert *net.OpError
	return errors.As(err, &alert) && alert.Op == "remote error"
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) ||
		errors.As(err, &timeout) && timeout.Timeout() || errno.Is(err, syscall.ETIMEDOUT)
}

// stoppedFailure returns the failure of a request that was in flight when the load was stopped. If nothing of it was
// written, it was certainly not sent.
func stoppedFailure(written bool) *failure {
	if written {
		return &failure{outcome: stats.Interrupted, cause: load.CauseStopped, written: true}
	}
	return &failure{outcome: stats.NotSent, reason: stats.Cancelled, cause: load.CauseStopped}
}
