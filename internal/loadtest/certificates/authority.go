package certificates

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

const (
	authorityLife = 10 * 365 * 24 * time.Hour
	// Life is how long a certificate of an Authority is valid. A node renews its certificate after half of this time.
	Life = 24 * time.Hour

	certificateFile = "authority.pem"
	keyFile         = "authority-key.pem"
)

// Authority issues the certificates of a cluster. Its directory can be copied to other gates.
type Authority struct {
	certificate *x509.Certificate
	key         crypto.Signer
	tokenKey    []byte // the key from which the secrets of join tokens are derived
	now         func() time.Time
}

// CreateAuthority returns the authority in a directory, and makes one if the directory does not exist or is empty. Only
// the owner may read it.
func CreateAuthority(dir string, now func() time.Time) (*Authority, error) {
	if entries, err := os.ReadDir(dir); len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
		a, err := OpenAuthority(dir, now)
		if errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("%s has other files, and no certificate authority: name a new directory", dir)
		}
		return a, err
	}
	certificate, key, err := newAuthority(now())
	if err != nil {
		return nil, err
	}
	parent := filepath.Dir(filepath.Clean(dir))
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return nil, err
	}
	made, err := os.MkdirTemp(parent, ".authority-") // for its owner only; renamed when it is complete
	if err != nil {
		return nil, err
	}
	defer scratch.Remove(made)
	for name, block := range map[string]*pem.Block{
		certificateFile: {Type: "CERTIFICATE", Bytes: certificate}, keyFile: {Type: "PRIVATE KEY", Bytes: key},
	} {
		if err := os.WriteFile(filepath.Join(made, name), pem.EncodeToMemory(block), 0o600); err != nil {
			return nil, err
		}
	}
	if err := os.Rename(made, dir); err != nil {
		// Another process may have created the directory first. Windows reports that as denied access.
		if _, missing := os.Stat(dir); missing != nil {
			return nil, err
		}
	}
	return OpenAuthority(dir, now)
}

// newAuthority returns a certificate that signs itself, and its private key, both encoded.
func newAuthority(now time.Time) (certificate, key []byte, err error) {
	signer, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serial(), Subject: pkix.Name{CommonName: "windtunnel authority"},
		NotBefore: now.Add(-authorityLife), NotAfter: now.Add(authorityLife), // The clock may be ahead.
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	if certificate, err = x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer); err != nil {
		return nil, nil, err
	}
	key, err = x509.MarshalPKCS8PrivateKey(signer)
	return certificate, key, err
}

func serial() *big.Int {
	var random [16]byte
	_, _ = rand.Read(random[:]) // documented never to fail
	return new(big.Int).SetBytes(random[:])
}

// missingError says that a directory has no authority.
type missingError struct{ dir string }

func (e *missingError) Error() string {
	return fmt.Sprintf("%s has no certificate authority: start a gate with --authority %s, which makes one", e.dir,
		e.dir)
}

// Is matches fs.ErrNotExist.
func (e *missingError) Is(target error) bool { return target == fs.ErrNotExist }

// OpenAuthority returns the authority in a directory.
func OpenAuthority(dir string, now func() time.Time) (*Authority, error) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, certificateFile), filepath.Join(dir, keyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &missingError{dir}
	}
	if err != nil {
		return nil, fmt.Errorf("certificate authority in %s: %w", dir, err)
	}
	key, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || !pair.Leaf.IsCA {
		return nil, fmt.Errorf("%s is not the certificate of an authority", filepath.Join(dir, certificateFile))
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("certificate authority in %s: %w", dir, err)
	}
	tokens := mac(encoded, []byte("windtunnel tokens 1"))
	return &Authority{certificate: pair.Leaf, key: key, tokenKey: tokens, now: now}, nil
}

func mac(key, message []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(message)
	return h.Sum(nil)
}

// issue returns a certificate for a public key.
func (a *Authority) issue(public crypto.PublicKey, peer core.Peer) ([]byte, error) {
	now := a.now()
	template := &x509.Certificate{
		SerialNumber: serial(),
		Subject:      pkix.Name{CommonName: peer.Name, OrganizationalUnit: []string{peer.Role}},
		NotBefore:    now, NotAfter: now.Add(Life),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	return x509.CreateCertificate(rand.Reader, template, a.certificate, public, a.key)
}
