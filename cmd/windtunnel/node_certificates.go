package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/certificates"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/cluster"
)

// certificateFlags name a certificate that somebody else has issued.
type certificateFlags struct {
	TLSCert string `name:"tls-cert" help:"This node's certificate, PEM." placeholder:"FILE"`
	TLSKey  string `name:"tls-key" help:"Its private key, PEM." placeholder:"FILE"`
	TLSCA   string `name:"tls-ca" help:"The authorities that issue certificates of nodes, PEM." placeholder:"FILE"`
}

// joinFlag is the token with which a node gets a certificate.
type joinFlag struct {
	Join string `help:"Token of the cluster, or @FILE with it: see windtunnel token." placeholder:"TOKEN"`
}

// revokedFlag lists peers that a node refuses.
type revokedFlag struct {
	Revoked string `help:"Refuse the peers in this file, a line each: client ann. It may change." placeholder:"FILE"`
}

// read returns the list; nil without the flag. secured is true if the node has a certificate.
func (f revokedFlag) read(secured bool) (*certificates.Revoked, error) {
	if f.Revoked == "" {
		return nil, nil
	}
	if !secured {
		return nil, &exit{exitcode.Usage, errors.New("--revoked is for a node that has a certificate")}
	}
	revoked, err := certificates.ReadRevoked(f.Revoked)
	if err != nil {
		return nil, &exit{exitcode.Usage, fmt.Errorf("--revoked: %w", err)}
	}
	return revoked, nil
}

// check returns an error if the flags contradict each other, or are incomplete.
func (f certificateFlags) check(join joinFlag) error {
	switch {
	case f == certificateFlags{}:
		return nil
	case f.TLSCert == "" || f.TLSKey == "" || f.TLSCA == "":
		return errors.New("--tls-cert, --tls-key and --tls-ca are needed together")
	case join.Join != "":
		return errors.New("--join (or WINDTUNNEL_JOIN) gets a certificate: leave out that, or --tls-cert")
	}
	return nil
}

// member returns a process's part in a cluster with certificates; nil if no flag asks for that.
func (f certificateFlags) member(ctx context.Context, config certificates.Config, join joinFlag) (
	*certificates.Member, error,
) {
	if err := f.check(join); err != nil {
		return nil, &exit{exitcode.Usage, err}
	}
	switch {
	case f != certificateFlags{}:
		m, err := certificates.FromFiles(config, certificates.Files{
			Certificate: f.TLSCert, Key: f.TLSKey, Authorities: f.TLSCA,
		})
		if err != nil {
			return nil, &exit{exitcode.Usage, err}
		}
		return m, nil
	case join.Join == "":
		return nil, nil
	}
	text, err := certificates.TokenText(join.Join)
	if err != nil {
		return nil, &exit{exitcode.Usage, fmt.Errorf("--join: %w", err)}
	}
	token, err := certificates.ParseToken(text)
	if err != nil {
		return nil, &exit{exitcode.Usage, fmt.Errorf("--join: %w", err)}
	}
	m, err := certificates.Join(ctx, config, token)
	if err != nil {
		return nil, &exit{exitcode.NotStarted, err}
	}
	return m, nil
}

// use makes the connections of this process those of a member, if there is one, and renews its certificate.
func (c *console) use(m *certificates.Member) {
	if m != nil {
		c.member, c.tls = m, m.TLS()
		go m.Run(c.stopNow)
	}
}

// connectSecurely prepares connections to a gate by a client's flags.
func connectSecurely(c *console, gate string, join joinFlag, files certificateFlags) error {
	if c.tls != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, answerTimeout)
	defer cancel()
	m, err := files.member(ctx, certificates.Config{
		Role: certificates.Client, Name: certificates.Client, Via: strings.Split(gate, ","), Now: time.Now,
		Log: logger(c, false),
	}, join)
	if err == nil {
		c.use(m)
	}
	return err
}

// host returns what a node in its own process needs, and a function that closes its log of decisions.
func (n *nodeFlags) host(
	c *console, config certificates.Config, member func(certificates.Config) (*certificates.Member, error),
) (cluster.Host, func(), error) {
	log, closeLog, err := n.logger(c)
	if err != nil {
		return cluster.Host{}, nil, err
	}
	config.Log, config.Now = log.With("node", config.Name), time.Now
	m, err := member(config)
	if err != nil {
		closeLog()
		return cluster.Host{}, nil, err
	}
	c.use(m)
	return cluster.Host{Log: log, TLS: c.tls}, closeLog, nil
}

func (g *gateCommand) host(c *console) (cluster.Host, func(), error) {
	revoked, err := g.revokedFlag.read(g.Authority+g.TLSCert != "")
	if err != nil {
		return cluster.Host{}, nil, err
	}
	config := certificates.Config{Role: certificates.Gate, Name: g.Name, Revoked: revoked}
	return g.nodeFlags.host(c, config, func(config certificates.Config) (*certificates.Member, error) {
		if g.Authority+g.TLSCert == "" && g.clientFlags.isSet() {
			return nil, errClientsUnknown
		}
		if g.Authority == "" {
			return g.certificateFlags.member(c.ctx, config, joinFlag{})
		}
		if g.certificateFlags != (certificateFlags{}) {
			return nil, &exit{exitcode.Usage, errors.New("--authority issues a certificate: leave out --tls-cert")}
		}
		authority, err := certificates.CreateAuthority(g.Authority, config.Now)
		if err != nil {
			return nil, &exit{exitcode.NotStarted, fmt.Errorf("--authority: %w", err)}
		}
		return certificates.WithAuthority(config, authority)
	})
}

func (m *managerCommand) host(c *console) (cluster.Host, func(), error) {
	revoked, err := m.revokedFlag.read(m.Join+m.TLSCert != "")
	if err != nil {
		return cluster.Host{}, nil, err
	}
	config := certificates.Config{
		Role: certificates.Manager, Name: m.Name, Via: strings.Split(m.Gate, ","), Revoked: revoked,
	}
	return m.nodeFlags.host(c, config, func(config certificates.Config) (*certificates.Member, error) {
		return m.certificateFlags.member(c.ctx, config, m.joinFlag)
	})
}

func (w *workerCommand) host(c *console) (cluster.Host, func(), error) {
	config := certificates.Config{Role: certificates.Worker, Name: w.Name, Via: w.Manager}
	return w.nodeFlags.host(c, config, func(config certificates.Config) (*certificates.Member, error) {
		return w.certificateFlags.member(c.ctx, config, w.joinFlag)
	})
}

// tokenCommand prints a token.
type tokenCommand struct {
	Role      string        `arg:"" help:"Of the nodes that join with it: manager, worker or client."`
	Name      string        `arg:"" optional:"" help:"In their certificates. Jobs belong to that of their client."`
	Authority string        `help:"Directory of the authority, as at the gate." required:"" placeholder:"DIR"`
	Valid     time.Duration `help:"How long nodes can join with it, also when they start again." default:"720h"`
	Out       string        `help:"Write it to this file, which only you may read." placeholder:"FILE"`
}

// Validate checks what the token is for. kong calls it before it reports missing flags.
func (t *tokenCommand) Validate() error {
	if t.Role == "" {
		return nil // kong reports that it is missing
	}
	return certificates.CheckToken(t.Role, t.Name, t.Valid)
}

// Run executes the command.
func (t *tokenCommand) Run(c *console) error {
	authority, err := certificates.OpenAuthority(t.Authority, time.Now)
	if err != nil {
		return &exit{exitcode.Usage, err}
	}
	text, err := authority.NewToken(t.Role, t.Name, t.Valid)
	if err != nil {
		return &exit{exitcode.Usage, err}
	}
	until := time.Now().Add(t.Valid).Format("2006-01-02 15:04 MST")
	if t.Out != "" {
		if err := writeSecret(t.Out, text+"\n"); err != nil {
			return &exit{exitcode.NotStarted, fmt.Errorf("--out: %w", err)}
		}
		c.printf("valid until %s: join with --join @%s\n", until, t.Out)
		return nil
	}
	c.printf("%s\n", text)
	fmt.Fprintf(c.err, "valid until %s. Join with --join @FILE, or WINDTUNNEL_JOIN in the environment: others on a "+
		"machine can see its command lines\n", until)
	return nil
}

// writeSecret writes a file that only its owner may read, also if another one could be read by others.
func writeSecret(path, text string) error {
	file, err := os.CreateTemp(filepath.Dir(path), ".windtunnel-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name()) // fails once it is renamed
	_, err = file.WriteString(text)
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
