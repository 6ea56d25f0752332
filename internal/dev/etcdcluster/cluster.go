// Package etcdcluster runs an etcd cluster on this machine, for tests and benchmarks of code that needs etcd.
//
// It needs the program etcd in PATH. Each member listens on Unix sockets. Clients and the other members reach it
// through loopback ports, which this package keeps open and forwards to these sockets. So no other process can take a
// port while a member is down.
//
//simvet:outside it runs other processes
package etcdcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

// Cluster is a running cluster.
type Cluster struct {
	Members []*Member
	folder  string
}

// Member is one member. It is killed and started by one goroutine at a time.
type Member struct {
	Name string

	clients, peers link // the forwarded ports through which clients and other members reach this member
	folder         string
	args           []string
	process        *exec.Cmd // nil while the member is down
	ended          chan struct{}
}

// Start starts a cluster of n members, and returns when each of them responds. Each member also gets the given flags.
// The error matches exec.ErrNotFound if there is no etcd.
func Start(ctx context.Context, n int, flags ...string) (*Cluster, error) {
	if _, err := exec.LookPath("etcd"); err != nil {
		return nil, fmt.Errorf("etcd cluster: install etcd-server: %w", err)
	}
	folder, err := os.MkdirTemp("", "etcd") // the path of a socket must be short
	if err != nil {
		return nil, fmt.Errorf("etcd cluster: %w", err)
	}
	c := &Cluster{folder: folder}
	if err := c.start(ctx, n, flags); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, n int, flags []string) error {
	var peers []string
	for i := range n {
		m := &Member{Name: "etcd-" + strconv.Itoa(i+1)}
		m.folder = filepath.Join(c.folder, m.Name)
		c.Members = append(c.Members, m)
		var errs [3]error
		errs[0] = os.Mkdir(m.folder, 0o700)
		m.clients, errs[1] = openLink(filepath.Join(m.folder, clientSocket))
		m.peers, errs[2] = openLink(filepath.Join(m.folder, peerSocket))
		if err := errors.Join(errs[:]...); err != nil {
			return fmt.Errorf("etcd cluster: %w", err)
		}
		peers = append(peers, m.Name+"=http://"+m.peers.address())
	}
	for _, m := range c.Members {
		clients, members := "http://"+m.Endpoint(), "http://"+m.peers.address()
		m.args = append([]string{
			"--name", m.Name, "--data-dir", "data", "--initial-cluster", strings.Join(peers, ","),
			"--listen-client-urls", "unix://" + clientSocket, "--advertise-client-urls", clients,
			"--listen-peer-urls", "unix://" + peerSocket, "--initial-advertise-peer-urls", members,
			"--logger", "zap", "--log-level", "error",
		}, flags...)
		if err := m.Start(); err != nil {
			return err
		}
	}
	for _, m := range c.Members {
		if err := m.Wait(ctx); err != nil {
			return err
		}
	}
	return nil
}

// The names of a member's sockets, in its folder. For etcd, an address must have a port.
const clientSocket, peerSocket = "clients:1", "peers:1"

// Endpoints returns the addresses for clients, "127.0.0.1:PORT" of each member.
func (c *Cluster) Endpoints() (addresses []string) {
	for _, m := range c.Members {
		addresses = append(addresses, m.Endpoint())
	}
	return addresses
}

// Close kills all members and removes their data.
func (c *Cluster) Close() {
	for _, m := range c.Members {
		m.Kill()
		for _, l := range []link{m.clients, m.peers} {
			if l.Listener != nil {
				_ = l.Close()
			}
		}
	}
	_ = scratch.Remove(c.folder)
}

// Start starts a member that is down, with the data that it had. It does not wait until the member responds.
func (m *Member) Start() error {
	for _, socket := range []string{clientSocket, peerSocket} { // a killed member leaves its sockets behind
		_ = os.Remove(filepath.Join(m.folder, socket))
	}
	process := exec.Command("etcd", m.args...)
	process.Dir = m.folder
	log, err := os.Create(filepath.Join(m.folder, "log"))
	if err != nil {
		return fmt.Errorf("etcd cluster: %w", err)
	}
	defer func() { _ = log.Close() }()
	process.Stderr = log
	// Guard has the member killed when this process ends, because a test may be killed before it can stop its cluster.
	if err := group.Guard(process); err != nil {
		return fmt.Errorf("etcd cluster: %w", err)
	}
	if err := process.Start(); err != nil {
		return fmt.Errorf("etcd cluster: %w", err)
	}
	ended := make(chan struct{})
	go func() {
		_ = process.Wait()
		close(ended)
	}()
	m.process, m.ended = process, ended
	return nil
}

// Variables returns the member's configuration as the environment variables that etcd has for its flags, such as
// ETCD_NAME=etcd-1: only the variables that are needed to restore the member from a snapshot.
func (m *Member) Variables() []string {
	value := func(flag string) string { return m.args[slices.Index(m.args, flag)+1] }
	return []string{
		"ETCD_NAME=" + m.Name, "ETCD_DATA_DIR=" + m.DataDir(), "ETCD_INITIAL_CLUSTER=" + value("--initial-cluster"),
		"ETCD_INITIAL_ADVERTISE_PEER_URLS=" + value("--initial-advertise-peer-urls"),
	}
}

// Endpoint returns the member's address for clients, "127.0.0.1:PORT".
func (m *Member) Endpoint() string { return m.clients.address() }

// DataDir returns the directory with the member's data.
func (m *Member) DataDir() string { return filepath.Join(m.folder, "data") }

// Kill ends a member as a crash would.
func (m *Member) Kill() {
	if m.process == nil {
		return
	}
	_ = m.process.Process.Kill()
	<-m.ended
	m.process = nil
}

// Wait returns when a member that was started responds, for which it needs a majority of the cluster. It gives up after
// two minutes.
func (m *Member) Wait(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for !m.healthy(ctx) {
		cause := ctx.Err()
		select {
		case <-ctx.Done():
			cause = ctx.Err()
		case <-m.ended:
			cause = errors.New("it has ended")
		case <-time.After(50 * time.Millisecond):
		}
		if cause != nil {
			log, _ := os.ReadFile(filepath.Join(m.folder, "log"))
			return fmt.Errorf("etcd cluster: %s does not answer: %w: %s", m.Name, cause, log)
		}
	}
	return nil
}

func (m *Member) healthy(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.Endpoint()+"/health", nil)
	if err != nil {
		return false
	}
	request.Close = true
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	return err == nil && answer.StatusCode == http.StatusOK && strings.Contains(string(text), `"true"`)
}
