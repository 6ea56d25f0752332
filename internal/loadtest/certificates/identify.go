package certificates

import (
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/transport"
)

// The roles of nodes.
const (
	Gate    = "gate"
	Manager = "manager"
	Worker  = "worker"
	Client  = "client"
)

// connectsTo returns the role that a node of a role connects to.
func connectsTo(role string) string {
	switch role {
	case Client, Manager, Gate:
		return Gate
	case Worker:
		return Manager
	}
	return ""
}

// Roles returns all roles.
func Roles() []string { return []string{Gate, Manager, Worker, Client} }

// maxName bounds the name in a certificate, in bytes.
const maxName = 128

// checkName refuses names that a log or a web page could not show unchanged.
func checkName(name string) error {
	bad := strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r >= 0x7f || r == '"' })
	if name == "" || len(name) > maxName || bad {
		return fmt.Errorf("name %.*q: must have 1 to %d characters of ASCII, without spaces and quotes", maxName, name,
			maxName)
	}
	return nil
}

// peerOf returns who a certificate was issued to.
func peerOf(c *x509.Certificate) (core.Peer, error) {
	peer := core.Peer{Name: c.Subject.CommonName}
	if err := checkName(peer.Name); err != nil {
		return core.Peer{}, fmt.Errorf("its certificate has no valid common name (CN): %w", err)
	}
	for _, unit := range c.Subject.OrganizationalUnit {
		if !slices.Contains(Roles(), unit) {
			continue
		}
		if peer.Role != "" {
			return peer, fmt.Errorf("the certificate of %s has several roles: one is allowed", peer.Name)
		}
		peer.Role = unit
	}
	if peer.Role == "" {
		return peer, fmt.Errorf("the certificate of %s has no role: its subject needs OU=gate, manager, worker or "+
			"client", peer.Name)
	}
	return peer, nil
}

// clockSkew is how long before its NotBefore a certificate is accepted, because the issuer's clock may be ahead.
const clockSkew = 10 * time.Minute

// verify returns who a chain of certificates was issued to, if a trusted authority has issued it and it is valid now.
func verify(chain, trusted []*x509.Certificate, now time.Time) (core.Peer, error) {
	if len(chain) == 0 {
		return core.Peer{}, transport.ErrNeedsCertificate
	}
	leaf := chain[0]
	peer, err := peerOf(leaf)
	if err != nil {
		return peer, err
	}
	const format = "2006-01-02 15:04:05 MST"
	switch {
	case now.After(leaf.NotAfter):
		return peer, fmt.Errorf("the certificate of %s has expired on %s", peer, leaf.NotAfter.UTC().Format(format))
	case now.Add(clockSkew).Before(leaf.NotBefore):
		return peer, fmt.Errorf("the certificate of %s is valid from %s on: check the clocks of both machines", peer,
			leaf.NotBefore.UTC().Format(format))
	}
	if _, err := chainsOf(chain, trusted, now); err != nil {
		return peer, fmt.Errorf("the certificate of %s is not trusted: %w", peer, err)
	}
	return peer, nil
}

// chainsOf returns the verified chains from a node's own certificate to a trusted authority.
func chainsOf(chain, trusted []*x509.Certificate, now time.Time) ([][]*x509.Certificate, error) {
	at := now
	for _, c := range slices.Concat(chain, trusted) {
		if c.NotBefore.After(at) && !c.NotBefore.After(now.Add(clockSkew)) {
			at = c.NotBefore
		}
	}
	return chain[0].Verify(x509.VerifyOptions{
		Roots: poolOf(trusted), Intermediates: poolOf(chain[1:]), CurrentTime: at,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}, // nodes accept connections and make them
	})
}

// firstToExpire returns the certificate whose expiry ends the validity of a node's chain. The chain must be valid now.
func firstToExpire(chain, trusted []*x509.Certificate, now time.Time) (first *x509.Certificate) {
	chains, _ := chainsOf(chain, trusted, now)
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	for _, valid := range chains { // One valid chain is enough, so the longest-lived counts.
		if ends := slices.MinFunc(valid, byEnd); first == nil || ends.NotAfter.After(first.NotAfter) {
			first = ends
		}
	}
	return first
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// identify returns who a peer is, or why a node of a role refuses it. dialled is true if the node has dialled the peer.
func identify(
	role string, chain, trusted []*x509.Certificate, dialled bool, now time.Time,
) (core.Peer, error) {
	peer, err := verify(chain, trusted, now)
	switch {
	case err != nil:
		return peer, err
	case dialled && peer.Role != connectsTo(role):
		return peer, fmt.Errorf("a %s connects to a %s, and the node there has the certificate of %s", role,
			connectsTo(role), peer)
	case !dialled && connectsTo(peer.Role) != role:
		return peer, fmt.Errorf("%s may not connect to a %s, only to a %s", peer, role, connectsTo(peer.Role))
	}
	return peer, nil
}
