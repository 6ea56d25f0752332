package certificates

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/netdial"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// joinProtocol is the name in TLS (ALPN) of the protocol by which nodes get certificates: one request and one response,
// both as JSON.
const joinProtocol = "windtunnel-join/1"

const (
	maxJoin     = 32 << 10         // bytes of a request or a response
	joinTimeout = 10 * time.Second // for each address
)

// joinDialer is shared, so that a repeated request tries another IP address of the same host name.
var joinDialer netdial.Dialer

// request asks for a certificate. It proves that the sender has a token, or a certificate that is to be renewed.
type request struct {
	Wanted []byte `json:"wanted"` // a certificate request (PKCS #10), signed by the new key

	Claims []byte `json:"claims,omitempty"` // the token's claims
	Proof  []byte `json:"proof,omitempty"`  // authenticates Wanted with the token's secret

	Certificate []byte `json:"certificate,omitempty"` // the certificate to renew
	Signature   []byte `json:"signature,omitempty"`   // signs Wanted with the key of Certificate
}

type response struct {
	Certificate []byte `json:"certificate,omitempty"`
	Authority   []byte `json:"authority,omitempty"`
	Refused     string `json:"refused,omitempty"` // reason for a permanent refusal
	Failed      string `json:"failed,omitempty"`  // reason for a failure that a retry may overcome
}

// RefusedError says why a node gets no certificate. Another try does not help.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return e.Reason }

// newRequest makes a key and asks for a certificate for it.
func newRequest(peer core.Peer) (*ecdsa.PrivateKey, request, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, request{}, err
	}
	subject := pkix.Name{CommonName: peer.Name, OrganizationalUnit: []string{peer.Role}}
	wanted, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: subject}, key)
	return key, request{Wanted: wanted}, err
}

// bytesToSign returns the bytes that the key of the current certificate signs to renew it.
func bytesToSign(wanted []byte) []byte {
	sum := sha256.Sum256(append([]byte("windtunnel renewal 1\n"), wanted...))
	return sum[:]
}

// answer decides on a request, and returns who has made it.
func (a *Authority) answer(r request, revoked *Revoked) (core.Peer, response) {
	peer, key, err := a.permit(r)
	if err == nil {
		err = revoked.check(peer)
	}
	if err != nil {
		return peer, response{Refused: err.Error()}
	}
	certificate, err := a.issue(key, peer)
	if err != nil {
		return peer, response{Failed: err.Error()}
	}
	return peer, response{Certificate: certificate, Authority: a.certificate.Raw}
}

// permit returns for whom and for which key a request may have a certificate.
func (a *Authority) permit(r request) (peer core.Peer, key *ecdsa.PublicKey, err error) {
	wanted, err := x509.ParseCertificateRequest(r.Wanted)
	if err == nil {
		err = wanted.CheckSignature()
	}
	if err != nil {
		return peer, nil, fmt.Errorf("certificate request: %w", err)
	}
	key, ok := wanted.PublicKey.(*ecdsa.PublicKey)
	if !ok || key.Curve != elliptic.P256() {
		return peer, nil, errors.New("certificate request: the key must be of ECDSA with P-256")
	}
	if r.Certificate != nil {
		peer, err = a.permitRenewal(r)
		return peer, key, err
	}
	if !hmac.Equal(r.Proof, mac(mac(a.tokenKey, r.Claims), r.Wanted)) {
		return peer, nil, errors.New("the token is not from this cluster's authority")
	}
	var token claims
	if err := json.Unmarshal(r.Claims, &token); err != nil {
		return peer, nil, fmt.Errorf("token: %w", err)
	}
	peer = token.peer(wanted.Subject.CommonName)
	if a.now().After(token.Until) {
		return peer, nil, fmt.Errorf("the token has expired on %s: make a new one with `windtunnel token`",
			token.Until.Format("2006-01-02 15:04 MST"))
	}
	return peer, key, checkName(peer.Name)
}

// permitRenewal returns who may renew a certificate. The new certificate is for the same peer.
func (a *Authority) permitRenewal(r request) (peer core.Peer, err error) {
	present, err := x509.ParseCertificate(r.Certificate)
	if err != nil {
		return peer, err
	}
	peer, err = verify([]*x509.Certificate{present}, []*x509.Certificate{a.certificate}, a.now())
	if err != nil {
		return peer, err
	}
	key, ok := present.PublicKey.(*ecdsa.PublicKey)
	if !ok || !ecdsa.VerifyASN1(key, bytesToSign(r.Wanted), r.Signature) {
		return peer, fmt.Errorf("the key of the certificate of %s has not signed the request", peer)
	}
	return peer, nil
}

// exchange sends a request to a node, and returns its response. The function check verifies the node's certificates.
func exchange(ctx context.Context, to string, check func([]*x509.Certificate) error, r request) (
	got response, err error,
) {
	addresses, err := netdial.Lookup(ctx, to)
	if err != nil {
		return got, joinError(to, err)
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	tcp, err := joinDialer.Dial(ctx, addresses, new(net.Dialer).DialContext)
	if err != nil {
		return got, joinError(to, err)
	}
	host, _, _ := net.SplitHostPort(to)
	var refused error
	socket := tls.Client(tcp, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{joinProtocol}, ServerName: host,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection checks the certificate: see identify
		VerifyConnection: func(state tls.ConnectionState) error {
			refused = check(state.PeerCertificates)
			return refused
		},
	})
	defer func() { _ = socket.Close() }()
	began := time.Now()
	err = socket.HandshakeContext(ctx)
	if refused != nil {
		return got, &RefusedError{fmt.Sprintf("the node at %s is refused: %v", to, refused)}
	}
	if err != nil {
		return got, handshakeError(to, err, time.Since(began))
	}
	context.AfterFunc(ctx, func() { _ = socket.SetDeadline(time.Now()) })
	if err := json.NewEncoder(socket).Encode(r); err != nil {
		return got, joinError(to, err)
	}
	if err := json.NewDecoder(io.LimitReader(socket, maxJoin)).Decode(&got); err != nil {
		return got, joinError(to, err)
	}
	return got, nil
}

// handshakeError explains a TLS handshake that has failed after some time.
func handshakeError(to string, err error, after time.Duration) error {
	var plain tls.RecordHeaderError
	closed := errors.Is(err, io.EOF)
	switch {
	case strings.Contains(err.Error(), "no application protocol"):
		return &RefusedError{fmt.Sprintf("the node at %s issues no certificates: its gate needs --authority", to)}
	case errors.Is(err, context.DeadlineExceeded), closed && peers.HandshakeTimedOut(after, peers.HandshakeTimeout):
		return joinError(to, fmt.Errorf("the TLS handshake has timed out after %v: %w", after.Round(time.Second), err))
	case errors.As(err, &plain):
		return fmt.Errorf("the node at %s does not respond with TLS", to)
	case closed: // closed by a node without a certificate, a node that is full, or a load balancer
		return joinError(to, errors.New("the other side has closed the connection during the TLS handshake"))
	}
	return joinError(to, err)
}

// joinError returns the error of a request without a response.
func joinError(to string, err error) error {
	if call, ok := errors.AsType[*os.SyscallError](err); ok {
		err = call.Err // without the address, which the text has already
	}
	return fmt.Errorf("no certificate from %s: %w", to, err)
}

// serve reads one request from the socket, and writes the response that the function answer returns.
func serve(socket net.Conn, answer func(request) response) {
	var r request
	if err := json.NewDecoder(io.LimitReader(socket, maxJoin)).Decode(&r); err != nil {
		return // A malformed request gets no response.
	}
	_ = json.NewEncoder(socket).Encode(answer(r))
}
