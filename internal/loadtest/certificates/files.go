package certificates

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
)

// Files name the PEM files of a certificate that an external authority issues. They are read again when they change.
type Files struct {
	Certificate string // followed by any intermediate certificates
	Key         string
	Authorities string // certificates of the authorities to trust
}

// FromFiles returns a Member, a node's identity in a cluster with certificates, whose certificate is read from files.
func FromFiles(config Config, f Files) (*Member, error) {
	var last [][]byte
	return newMember(context.Background(), config, func(_ context.Context, old *credentials) (*credentials, error) {
		var texts [][]byte
		for _, path := range []string{f.Certificate, f.Key, f.Authorities} {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			texts = append(texts, text)
		}
		if old != nil && slices.EqualFunc(texts, last, func(a, b []byte) bool { return string(a) == string(b) }) {
			return old, nil
		}
		fresh, err := f.parse(texts, config)
		if err == nil {
			last = texts
		}
		return fresh, err
	})
}

// parse returns the credentials in texts, which has the contents of Certificate, Key and Authorities in this order.
func (f Files) parse(texts [][]byte, config Config) (*credentials, error) {
	pair, err := tls.X509KeyPair(texts[0], texts[1])
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", f.Certificate, f.Key, err)
	}
	trusted, err := parseCertificates(texts[2])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Authorities, err)
	}
	chain := make([]*x509.Certificate, len(pair.Certificate))
	for i, raw := range pair.Certificate {
		if chain[i], err = x509.ParseCertificate(raw); err != nil {
			return nil, fmt.Errorf("%s: %w", f.Certificate, err)
		}
	}
	peer, err := verify(chain, trusted, config.Now())
	if err == nil && peer.Role != config.Role {
		err = fmt.Errorf("it is the certificate of %s, and this is a %s", peer, config.Role)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Certificate, err)
	}
	return &credentials{
		certificate: &pair, trusted: trusted, firstExpiring: firstToExpire(chain, trusted, config.Now()),
	}, nil
}

func parseCertificates(text []byte) (found []*x509.Certificate, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		found = append(found, c)
	}
	if len(found) == 0 {
		return nil, errors.New("no certificate in PEM (-----BEGIN CERTIFICATE-----)")
	}
	return found, nil
}
