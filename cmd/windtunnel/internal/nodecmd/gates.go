package nodecmd

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/storage/etcd"
)

// ledgerFlags name the ledger in which several gates keep their jobs.
type ledgerFlags struct {
	Ledger string        `help:"Jobs in etcd, for several gates: etcd://HOST:PORT,HOST:PORT/PREFIX." placeholder:"URL"`
	Lease  time.Duration `help:"With --ledger: how long the leading gate may be silent." default:"10s"`
}

// check returns an error if --ledger is set, but is not a valid etcd URL.
func (f *ledgerFlags) check() error {
	if f.Ledger == "" {
		return nil
	}
	if _, err := etcd.Parse(f.Ledger); err != nil {
		return fmt.Errorf("--ledger: %w", err)
	}
	return nil
}

// open opens the ledger. Without the flag it returns nil.
func (f *ledgerFlags) open(log *slog.Logger) (kept ledger.Ledger, closeLedger func(), err error) {
	if f.Ledger == "" {
		return nil, func() {}, nil
	}
	config, err := etcd.Parse(f.Ledger)
	if err == nil {
		config.TLS, err = etcdTLS()
	}
	if err != nil {
		return nil, nil, exitcode.With(exitcode.Usage, fmt.Errorf("--ledger: %w", err))
	}
	config.Log = log
	config.User, config.Password, _ = strings.Cut(os.Getenv("ETCDCTL_USER"), ":")
	if password := os.Getenv("ETCDCTL_PASSWORD"); password != "" {
		config.Password = password
	}
	shared, err := etcd.Open(config)
	if err != nil {
		return nil, nil, exitcode.With(exitcode.NotStarted, fmt.Errorf("--ledger: %w", err))
	}
	return shared, func() { _ = shared.Close() }, nil // every commit was acknowledged, or will be repeated
}

// etcdTLS returns how to connect to etcd, from the environment variables of etcdctl; nil: without TLS.
func etcdTLS() (*tls.Config, error) {
	ca, cert, key := os.Getenv("ETCDCTL_CACERT"), os.Getenv("ETCDCTL_CERT"), os.Getenv("ETCDCTL_KEY")
	if ca+cert+key == "" {
		return nil, nil //nolint:nilnil // nil is a valid value of the client's configuration
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca != "" {
		pem, err := os.ReadFile(ca)
		if err != nil {
			return nil, fmt.Errorf("ETCDCTL_CACERT: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("ETCDCTL_CACERT: %s has no certificate", ca)
		}
	}
	if cert+key == "" {
		return config, nil
	}
	if cert == "" || key == "" {
		return nil, errors.New("ETCDCTL_CERT and ETCDCTL_KEY must both be set")
	}
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("ETCDCTL_CERT: %w", err)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}
