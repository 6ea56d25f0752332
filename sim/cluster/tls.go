package cluster

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// The PEM files that UseTLS puts on the disk of a machine.
const (
	CAFile   = "/etc/tls/ca.crt"  // the certificate of the cluster's authority
	CertFile = "/etc/tls/tls.crt" // the certificate of the machine
	KeyFile  = "/etc/tls/tls.key" // the private key of the machine
)

// UseTLS creates a certificate authority. Each machine that is added later has CAFile, CertFile and KeyFile on its
// disk, and trusts only this authority by default (SSL_CERT_FILE). Its certificate serves for servers and clients. It
// is valid for the machine's name and address, for localhost, and for sharedNames, such as the name of a service.
//
// UseTLS returns the configuration for the test's own clients, which has a certificate with the name "test".
func (c *Cluster) UseTLS(sharedNames ...string) *tls.Config {
	c.t.Helper()
	if c.authority != nil {
		c.t.Fatal("cluster: UseTLS was called already: use the configuration that it has returned")
	}
	a, err := newAuthority(sharedNames)
	if err != nil {
		c.t.Fatalf("cluster: create a certificate authority: %v", err)
	}
	config, err := a.configFor("test")
	if err != nil {
		c.t.Fatalf("cluster: issue a certificate for %q: %v", sharedNames, err)
	}
	c.authority = a
	return config
}

// installCertificate gives a new machine the files of UseTLS.
func (n *Node) installCertificate(a *authority) {
	n.c.t.Helper()
	certificate, key, err := a.issue(n.name)
	if err != nil {
		n.c.t.Fatalf("cluster: issue a certificate for %s: %v", n.name, err)
	}
	n.Disk().WriteFile(CAFile, encodeCertificate(a.certificate.Raw))
	n.Disk().WriteFile(CertFile, certificate)
	n.Disk().WriteFile(KeyFile, key)
	n.Setenv("SSL_CERT_FILE", CAFile)
	n.Setenv("SSL_CERT_DIR", "/etc/tls/ca.d") // replaces the real machine's folder, on which no run may depend
}

// authority issues the certificates of a cluster.
type authority struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
	sharedNames []string
}

// newTemplate returns a certificate that is valid at any virtual time, also by a wrong clock.
func newTemplate(name string) *x509.Certificate {
	epoch := time.Unix(0, control.Epoch)
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: epoch.AddDate(-20, 0, 0), NotAfter: epoch.AddDate(100, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, BasicConstraintsValid: true,
	}
}

func newAuthority(sharedNames []string) (*authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := newTemplate("windtunnel test authority")
	template.IsCA, template.KeyUsage = true, x509.KeyUsageCertSign
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	return &authority{certificate, key, sharedNames}, err
}

// issue returns the certificate of a machine and its key, as PEM.
func (a *authority) issue(name string) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	address := shm.AddressOf(name)
	template := newTemplate(name)
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	template.DNSNames = append([]string{name, "localhost"}, a.sharedNames...)
	template.IPAddresses = []net.IP{
		net.IPv4(byte(address>>24), byte(address>>16), byte(address>>8), byte(address)),
		net.IPv4(127, 0, 0, 1), net.IPv6loopback,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, private.Public(), a.key)
	if err != nil {
		return nil, nil, err
	}
	key, err = x509.MarshalPKCS8PrivateKey(private)
	return encodeCertificate(der), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), err
}

// configFor returns a configuration with a new certificate, which trusts only the authority.
func (a *authority) configFor(name string) (*tls.Config, error) {
	certificate, key, err := a.issue(name)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	pool := x509.NewCertPool()
	pool.AddCert(a.certificate)
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: pool, ClientCAs: pool}, err
}

func encodeCertificate(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
