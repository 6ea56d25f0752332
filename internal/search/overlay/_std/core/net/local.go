// Added to package net by windtunnel: ports of localhost that lead to the nodes of simulated servers. See shm.Local.

package net

import (
	"context"
	shm "internal/goos"
	"internal/stringslite"
	"syscall"
	"time"
	_ "unsafe"
)

//go:linkname seededLocal runtime.seededLocal
func seededLocal() *shm.Local // returns the simulated servers on localhost, or nil

//go:linkname seededSeeks runtime.seededSeeks
func seededSeeks(port int) // notes an attempt to reach a port of localhost that has no server

//go:linkname seededSeeksSocket runtime.seededSeeksSocket
//go:noescape
func seededSeeksSocket(path string) // notes an attempt to reach a server's Unix socket

func localServers() []shm.LocalServer {
	if local := seededLocal(); local != nil {
		return local.Servers[:local.Count]
	}
	return nil
}

// localServerAt returns the server at an address, which is on this machine or on the server's own node, or nil.
func localServerAt(to memoryEnd) *shm.LocalServer { // a memoryEnd is an IP address and a port
	servers := localServers()
	for i := range servers {
		s := &servers[i]
		if memoryLocal(to.ip) && uint64(to.port) == s.LocalPort ||
			nodeAddress(to.ip) == s.Address && uint64(to.port) == s.Port {
			return s
		}
	}
	return nil
}

// localDial connects to a server. The connection has the addresses that were asked for.
func localDial(ctx context.Context, p memoryPlan, s *shm.LocalServer) (*netFD, error) { // p describes the socket
	if err := ctx.Err(); err != nil {
		return nil, mapErr(err)
	}
	// Copy the address and the port: a container's entry may change while the dial waits.
	address, port := s.Address, s.Port
	if s.DialTime > 0 {
		ready := time.NewTimer(time.Duration(s.DialTime))
		defer ready.Stop()
		select {
		case <-ready.C:
		case <-ctx.Done():
			return nil, mapErr(ctx.Err())
		}
	}
	s.Dialed = 1
	from, to := memoryRoute(p.local.ip, p.remote.ip)
	server := memoryEnd{to, p.remote.port}
	p.remote = memoryEnd{nodeIP(address), int(port)}
	fd, err := nodeDial(ctx, p)
	if err != nil {
		return nil, err
	}
	client := memoryEnd{from, memoryEndOf(fd.laddr).port}
	fd.laddr, fd.raddr = client.addr(p.kind, p.family), server.addr(p.kind, p.family)
	return fd, nil
}

// localHasSocket reports whether a name is the name of the Unix socket of PostgreSQL or Docker, in whichever folder.
func localHasSocket(s *shm.LocalServer, name string) bool {
	const postgresPort = 5432
	return s.Port == postgresPort && stringslite.HasSuffix(name, "/.s.PGSQL."+memoryNumber(int(s.LocalPort))) ||
		s.Port == shm.DockerPort && stringslite.HasSuffix(name, "/run/docker.sock")
}

// localDialUnix connects to a server by the name of its socket. It is not ok for other names.
func localDialUnix(ctx context.Context, network, name string) (fd *netFD, err error, ok bool) {
	servers := localServers()
	for i := range servers {
		s := &servers[i]
		if network != "unix" || !localHasSocket(s, name) {
			continue
		}
		fd, err = localDial(ctx, memoryPlan{kind: syscall.SOCK_STREAM, network: network, family: syscall.AF_INET}, s)
		if err == nil {
			fd.laddr, fd.raddr = &UnixAddr{Net: network, Name: memoryUnnamed}, &UnixAddr{Net: network, Name: name}
		}
		return fd, err, true
	}
	return nil, nil, false
}
