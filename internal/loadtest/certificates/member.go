package certificates

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/transport"
)

// Config describes a node that gets a certificate.
type Config struct {
	Role string
	Name string   // the node's name
	Via  []string // addresses of the nodes to ask for a certificate
	Now  func() time.Time
	Log  *slog.Logger
	// Revoked are the peers that the node refuses; nil: none.
	Revoked *Revoked
}

// Member holds and renews the certificate of one node of a cluster.
type Member struct {
	config    Config
	authority *Authority // nil if the node issues no certificates
	relays    bool       // the node forwards other nodes' certificate requests
	current   atomic.Pointer[credentials]
	// renew returns fresh credentials, or the current credentials if renewal is not due yet.
	renew    func(context.Context, *credentials) (*credentials, error)
	reminder reminder      // warns of the certificate's expiry; used by newMember, then by Run
	token    tokenReminder // warns of the expiry of the token with which the node has joined
}

// credentials are a node's certificate and the authorities that it trusts.
type credentials struct {
	certificate *tls.Certificate
	trusted     []*x509.Certificate
	// firstExpiring is the certificate in the node's chain that expires first. It is nil if the node renews its
	// certificate itself.
	firstExpiring *x509.Certificate
}

// isDue reports whether the certificate has to be renewed: half of its life is over, or it is not valid yet.
func (c *credentials) isDue(now time.Time) bool {
	leaf := c.certificate.Leaf
	return !c.isValid(now) || now.After(leaf.NotAfter.Add(-leaf.NotAfter.Sub(leaf.NotBefore)/2))
}

// isValid is false for a certificate that has ended, or that was issued under a clock that was too far ahead.
func (c *credentials) isValid(now time.Time) bool {
	leaf := c.certificate.Leaf
	return !now.After(leaf.NotAfter) && !now.Add(clockSkew).Before(leaf.NotBefore)
}

// newMember returns a member with its first credentials.
func newMember(
	ctx context.Context, config Config, renew func(context.Context, *credentials) (*credentials, error),
) (*Member, error) {
	m := &Member{config: config, renew: renew}
	first, err := renew(ctx, nil)
	if err != nil {
		return nil, err
	}
	m.current.Store(first)
	m.remind(first)
	return m, nil
}

// WithAuthority returns the member for a gate that issues certificates, including its own.
func WithAuthority(config Config, a *Authority) (*Member, error) {
	peer := core.Peer{Name: config.Name, Role: config.Role}
	m, err := newMember(context.Background(), config, func(_ context.Context, old *credentials) (*credentials, error) {
		// Also renew a certificate whose NotBefore is in the future: it would use up the clock skew that peers allow.
		if now := config.Now(); old != nil && !old.isDue(now) && !now.Before(old.certificate.Leaf.NotBefore) {
			return old, nil
		}
		key, _, err := newRequest(peer)
		if err != nil {
			return nil, err
		}
		certificate, err := a.issue(key.Public(), peer)
		if err != nil {
			return nil, err
		}
		return accept(key, response{Certificate: certificate, Authority: a.certificate.Raw}, a.certificate.Equal)
	})
	if err == nil {
		m.authority = a
	}
	return m, err
}

// Join returns a member that has obtained its certificate with a join token. It tries until a node responds, or ctx
// ends. If the node refuses the token, the error is a *RefusedError.
func Join(ctx context.Context, config Config, t *Token) (*Member, error) {
	if err := t.CheckRole(config.Role); err != nil {
		return nil, &RefusedError{err.Error()}
	}
	m, err := newMember(ctx, config, func(ctx context.Context, old *credentials) (*credentials, error) {
		switch {
		case old == nil:
			return untilAnswered(ctx, config, func() (*credentials, error) { return join(ctx, config, t) })
		case !old.isDue(config.Now()):
			return old, nil
		case !old.isValid(config.Now()): // no gate would renew it
			return join(ctx, config, t)
		}
		return renewed(ctx, config, old)
	})
	if err != nil {
		return nil, err
	}
	m.relays = config.Role == Manager
	m.token.until = t.claims.Until
	m.remindOfToken()
	return m, nil
}

// untilAnswered repeats a request for a certificate until there is a response.
func untilAnswered(ctx context.Context, config Config, try func() (*credentials, error)) (*credentials, error) {
	const first, longest = 100 * time.Millisecond, 2 * time.Second
	for wait := first; ; wait = min(2*wait, longest) {
		got, err := try()
		var refused *RefusedError
		if err == nil || errors.As(err, &refused) {
			return got, err
		}
		if wait == first {
			config.Log.Warn(err.Error() + "; trying again")
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(wait):
		}
	}
}

// join requests a certificate with a token.
func join(ctx context.Context, config Config, t *Token) (*credentials, error) {
	key, r, err := newRequest(t.claims.peer(config.Name))
	if err != nil {
		return nil, err
	}
	// r.Wanted is the certificate signing request. Its MAC proves that the node has the token's secret.
	r.Claims, r.Proof = t.signed, mac(t.secret, r.Wanted)
	return obtain(ctx, config, key, r, func(c *x509.Certificate) bool {
		sum := sha256.Sum256(c.Raw)
		return bytes.Equal(sum[:], t.claims.Authority)
	})
}

// renewed requests a new certificate, and authenticates with the current certificate.
func renewed(ctx context.Context, config Config, old *credentials) (*credentials, error) {
	peer, err := peerOf(old.certificate.Leaf)
	if err != nil {
		return nil, err
	}
	key, r, err := newRequest(peer)
	if err != nil {
		return nil, err
	}
	present, ok := old.certificate.PrivateKey.(*ecdsa.PrivateKey)
	if !ok {
		return nil, errors.New("the key of the present certificate is not of ECDSA")
	}
	r.Certificate = old.certificate.Leaf.Raw
	if r.Signature, err = ecdsa.SignASN1(rand.Reader, present, bytesToSign(r.Wanted)); err != nil {
		return nil, err
	}
	return obtain(ctx, config, key, r, func(c *x509.Certificate) bool {
		return slices.ContainsFunc(old.trusted, c.Equal)
	})
}

// obtain sends a request to the first node that responds. isAuthority recognizes the authority of the cluster: the
// response may have come through a manager, which must not be able to substitute another authority.
func obtain(
	ctx context.Context, config Config, key *ecdsa.PrivateKey, r request, isAuthority func(*x509.Certificate) bool,
) (*credentials, error) {
	check := func(chain []*x509.Certificate) error {
		i := slices.IndexFunc(chain, isAuthority)
		if i < 0 {
			return errors.New("another authority has issued its certificate than the token: it belongs to another " +
				"cluster, or its --authority is no copy of that of the other gates")
		}
		_, err := identify(config.Role, chain, chain[i:i+1], true, config.Now())
		return err
	}
	got, err := askAny(ctx, config.Via, check, r)
	switch {
	case err != nil:
		return nil, err
	case got.Refused != "":
		return nil, &RefusedError{got.Refused}
	}
	return accept(key, got, isAuthority)
}

// accept returns the credentials of a response.
func accept(
	key *ecdsa.PrivateKey, got response, isAuthority func(*x509.Certificate) bool,
) (*credentials, error) {
	leaf, err := x509.ParseCertificate(got.Certificate)
	if err != nil {
		return nil, err
	}
	authority, err := x509.ParseCertificate(got.Authority)
	if err != nil {
		return nil, err
	}
	if !isAuthority(authority) || leaf.CheckSignatureFrom(authority) != nil {
		return nil, &RefusedError{"the certificate that was offered is not from the authority of the cluster"}
	}
	if !key.PublicKey.Equal(leaf.PublicKey) {
		return nil, errors.New("the certificate is for another key than that of the request")
	}
	return &credentials{
		certificate: &tls.Certificate{
			Certificate: [][]byte{leaf.Raw, authority.Raw}, PrivateKey: key, Leaf: leaf,
		},
		trusted: []*x509.Certificate{authority},
	}, nil
}

// renewInterval is how often a member checks whether its certificate has to be renewed.
const renewInterval = time.Minute

// Run renews the certificate, and rereads the list of revoked peers, until ctx ends.
func (m *Member) Run(ctx context.Context) {
	if m.config.Revoked != nil {
		go m.config.Revoked.file.Follow(ctx, m.config.Log, revokedListName)
	}
	ticker := time.NewTicker(renewInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			m.refresh(ctx)
		}
	}
}

// refresh renews the certificate if it is time.
func (m *Member) refresh(ctx context.Context) {
	m.remindOfToken()
	old := m.current.Load()
	fresh, err := m.renew(ctx, old)
	if err != nil {
		if end := old.certificate.Leaf.NotAfter; m.reminder.isDue(m.config.Now(), end, err.Error()) {
			m.config.Log.Warn("the certificate cannot be renewed", "until", end, "error", err)
		}
		return
	}
	m.current.Store(fresh)
	m.remind(fresh)
}

// remind warns if somebody has to replace a certificate soon.
func (m *Member) remind(c *credentials) {
	now := m.config.Now()
	if c.firstExpiring == nil || !endsSoon(c.firstExpiring, now) {
		return
	}
	text := "a certificate ends soon: replace its file"
	if now.After(c.firstExpiring.NotAfter) {
		text = "a certificate has ended, and connections fail: replace its file"
	}
	if m.reminder.isDue(now, c.firstExpiring.NotAfter, text) {
		m.config.Log.Warn(text, "certificate", c.firstExpiring.Subject.String(),
			"until", c.firstExpiring.NotAfter.UTC())
	}
}

// remindOfToken warns before the node's token expires, and when it has expired. The node renews its certificate without
// the token, but needs the token to start again.
func (m *Member) remindOfToken() {
	if text := m.token.warning(m.config.Now()); text != "" {
		m.config.Log.Warn(text, "until", m.token.until, "new", "windtunnel token "+m.config.Role)
	}
}

// Ends returns the earliest expiry of a certificate or token that an operator has to replace.
func (m *Member) Ends() time.Time {
	switch c := m.current.Load(); {
	case c.firstExpiring != nil:
		return c.firstExpiring.NotAfter
	case m.authority != nil:
		return m.authority.certificate.NotAfter
	}
	return m.token.until
}

// TLS returns the settings for the node's connections.
func (m *Member) TLS() *transport.TLS {
	settings := &transport.TLS{
		Certificate: func() (*tls.Certificate, error) { return m.current.Load().certificate, nil },
		Identify: func(chain []*x509.Certificate, dialled bool) (core.Peer, error) {
			peer, err := identify(m.config.Role, chain, m.current.Load().trusted, dialled, m.config.Now())
			if err == nil {
				err = m.config.Revoked.check(peer)
			}
			return peer, err
		},
		Recheck: m.config.Revoked.check,
		Now:     m.config.Now,
	}
	if m.authority != nil || m.relays {
		settings.Serve = map[string]func(context.Context, net.Conn){joinProtocol: m.serveJoin}
	}
	return settings
}

// serveJoin responds to a node that asks for a certificate, or passes the request on.
func (m *Member) serveJoin(ctx context.Context, socket net.Conn) {
	serve(socket, func(r request) response {
		if m.authority == nil {
			return m.relay(ctx, r)
		}
		peer, answer := m.authority.answer(r, m.config.Revoked)
		var refused error
		if answer.Refused != "" {
			refused = errors.New(answer.Refused)
		}
		if peer == (core.Peer{}) {
			peer = transport.UnknownPeer(socket)
		}
		core.LogDecision(m.config.Log, peer, "get a certificate", refused)
		return answer
	})
}

// relay passes a request on to the first gate that responds.
func (m *Member) relay(ctx context.Context, r request) response {
	got, err := askAny(ctx, m.config.Via, func(chain []*x509.Certificate) error {
		_, err := identify(m.config.Role, chain, m.current.Load().trusted, true, m.config.Now())
		return err
	}, r)
	if err != nil {
		return response{Failed: err.Error()}
	}
	return got
}
