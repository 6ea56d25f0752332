package nodecmd

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/loadtest/certificates"
	"github.com/windtunnel/windtunnel/internal/loadtest/cluster"
)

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
		return nil, exitcode.With(exitcode.Usage, errors.New("--revoked is for a node that has a certificate"))
	}
	revoked, err := certificates.ReadRevoked(f.Revoked)
	if err != nil {
		return nil, exitcode.With(exitcode.Usage, fmt.Errorf("--revoked: %w", err))
	}
	return revoked, nil
}

// host returns the logger and the TLS settings for a gate, manager or worker that runs as its own process, and a
// function that closes the node's log of decisions. member obtains the node's certificate.
func (n *nodeFlags) host(
	c *remote.Process, config certificates.Config, member func(certificates.Config) (*certificates.Member, error),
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
	c.Use(m)
	return cluster.Host{Log: log, TLS: c.TLS}, closeLog, nil
}

func (g *GateCommand) hasCertificate() bool { return g.Authority+g.TLSCert != "" }

func (g *GateCommand) host(c *remote.Process) (cluster.Host, func(), error) {
	revoked, err := g.revokedFlag.read(g.hasCertificate())
	if err != nil {
		return cluster.Host{}, nil, err
	}
	g.access.revoked = revoked
	config := certificates.Config{Role: certificates.Gate, Name: g.Name, Revoked: revoked}
	return g.nodeFlags.host(c, config, func(config certificates.Config) (*certificates.Member, error) {
		if !g.hasCertificate() && g.clientFlags.isSet() {
			return nil, errClientsUnknown
		}
		if g.Authority == "" {
			return g.CertificateFlags.Member(c.Ctx, config, remote.JoinFlag{})
		}
		if g.CertificateFlags != (remote.CertificateFlags{}) {
			return nil, exitcode.With(exitcode.Usage,
				errors.New("--authority issues a certificate: leave out --tls-cert"))
		}
		authority, err := certificates.CreateAuthority(g.Authority, config.Now)
		if err != nil {
			return nil, exitcode.With(exitcode.NotStarted, fmt.Errorf("--authority: %w", err))
		}
		return certificates.WithAuthority(config, authority)
	})
}

func (m *ManagerCommand) host(c *remote.Process) (cluster.Host, func(), error) {
	revoked, err := m.revokedFlag.read(m.Join+m.TLSCert != "")
	if err != nil {
		return cluster.Host{}, nil, err
	}
	config := certificates.Config{
		Role: certificates.Manager, Name: m.Name, Via: strings.Split(m.Gate, ","), Revoked: revoked,
	}
	return m.nodeFlags.host(c, config, func(config certificates.Config) (*certificates.Member, error) {
		return m.CertificateFlags.Member(c.Ctx, config, m.JoinFlag)
	})
}

func (w *WorkerCommand) host(c *remote.Process) (cluster.Host, func(), error) {
	config := certificates.Config{Role: certificates.Worker, Name: w.Name, Via: w.Manager}
	return w.nodeFlags.host(c, config, func(config certificates.Config) (*certificates.Member, error) {
		return w.CertificateFlags.Member(c.Ctx, config, w.JoinFlag)
	})
}

// TokenCommand prints a token with which a node joins a cluster and gets its certificate.
type TokenCommand struct {
	Role      string        `arg:"" help:"Of the nodes that join with it: manager, worker or client."`
	Name      string        `arg:"" optional:"" help:"In their certificates. Jobs belong to that of their client."`
	Authority string        `help:"Directory of the authority, as at the gate." required:"" placeholder:"DIR"`
	Valid     time.Duration `help:"How long nodes can join with it, also when they start again." default:"720h"`
	Out       string        `help:"Write it to this file, which only you may read." placeholder:"FILE"`
}

// Validate checks the role, the name and the lifetime of the token. kong calls it before it reports missing flags.
func (t *TokenCommand) Validate() error {
	if t.Role == "" {
		return nil // kong reports that the role is missing
	}
	return certificates.CheckToken(t.Role, t.Name, t.Valid)
}

// Run executes the command.
func (t *TokenCommand) Run(c *remote.Process) error {
	authority, err := certificates.OpenAuthority(t.Authority, time.Now)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	text, err := authority.NewToken(t.Role, t.Name, t.Valid)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	until := time.Now().Add(t.Valid).Format("2006-01-02 15:04 MST")
	if t.Out != "" {
		if err := outfile.WritePrivate(t.Out, []byte(text+"\n")); err != nil {
			return exitcode.With(exitcode.NotStarted, fmt.Errorf("--out: %w", err))
		}
		c.Printf("valid until %s: join with --join @%s\n", until, t.Out)
		return nil
	}
	c.Printf("%s\n", text)
	fmt.Fprintf(c.Err, "valid until %s. Join with --join @FILE, or WINDTUNNEL_JOIN in the environment: others on a "+
		"machine can see its command lines\n", until)
	return nil
}
