package transport

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"slices"

	"github.com/windtunnel/windtunnel/core"
)

// signed is the proof that a node has signed a text. It is encoded in ASN.1.
type signed struct {
	Signature []byte
	Chain     [][]byte // the signer's certificates, its own first
}

// signingPrefix keeps a signature for a text from being valid in TLS, which uses the same key.
const signingPrefix = "windtunnel signed text\x00"

// Sign implements peers.Notary. It signs a text with the key of the node's TLS certificate, and returns the proof, or
// nil if it cannot sign.
func (e *endpoint) Sign(text []byte) []byte {
	if e.node.config.TLS == nil {
		return nil
	}
	own, err := e.node.config.TLS.Certificate()
	if err != nil {
		return nil
	}
	key, is := own.PrivateKey.(crypto.Signer)
	if !is {
		return nil
	}
	hash := crypto.SHA256
	if _, is := key.Public().(ed25519.PublicKey); is {
		hash = 0 // Ed25519 takes the digest as its message
	}
	signature, err := key.Sign(rand.Reader, digestOf(text), hash)
	if err != nil {
		return nil
	}
	proof, _ := asn1.Marshal(signed{signature, own.Certificate}) // cannot fail for byte slices
	return proof
}

// Signer implements peers.Notary. It returns who has signed the text, or false if the proof is not valid.
func (e *endpoint) Signer(text, proof []byte) (core.Peer, bool) {
	var s signed
	if _, err := asn1.Unmarshal(proof, &s); err != nil || e.node.config.TLS == nil {
		return core.Peer{}, false
	}
	chain, err := x509.ParseCertificates(slices.Concat(s.Chain...))
	if err != nil || len(chain) == 0 || !verifies(chain[0].PublicKey, digestOf(text), s.Signature) {
		return core.Peer{}, false
	}
	signer, err := e.node.config.TLS.Identify(chain, true)
	return signer, err == nil
}

func digestOf(text []byte) []byte {
	sum := sha256.Sum256(append([]byte(signingPrefix), text...))
	return sum[:]
}

func verifies(key crypto.PublicKey, digest, signature []byte) bool {
	switch key := key.(type) {
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(key, digest, signature)
	case *rsa.PublicKey:
		return rsa.VerifyPKCS1v15(key, crypto.SHA256, digest, signature) == nil
	case ed25519.PublicKey:
		return ed25519.Verify(key, digest, signature)
	}
	return false
}
