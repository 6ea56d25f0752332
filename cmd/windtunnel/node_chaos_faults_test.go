//go:build unix

package main

import (
	"math/rand/v2"
	"os"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/internal/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/link"
)

// victim is a process that a fault hits: a node of the cluster, or a member of etcd.
type victim struct {
	name   string
	links  []*link.Link // through which others reach it
	kill   func()
	start  func()
	signal func(os.Signal)
}

var faultKinds = []string{"kill", "pause", "cut off", "hold the connections of", "slow the connections of"}

// drawFault draws a fault and returns the function that lets it happen, and ends it.
func (c *chaos) drawFault(random *rand.Rand) func() {
	kind, lasts := random.IntN(len(faultKinds)), time.Duration(random.IntN(5000))*time.Millisecond
	if c.etcd != nil && random.IntN(6) == 0 {
		first, majority := random.IntN(len(c.etcd.Members)), random.IntN(6) == 0
		return func() { c.disturbEtcd(first, majority, kind, lasts) }
	}
	m := c.members[random.IntN(len(c.members))]
	if random.IntN(3) == 0 {
		m = c.members[random.IntN(*chaosGates)] // gates have all jobs
	}
	return func() {
		if !m.busy.TryLock() {
			return
		}
		defer m.busy.Unlock()
		c.disturb(kind, lasts, victim{
			name: m.name, links: []*link.Link{m.link},
			kill: func() {
				m.link.Lead("")
				_ = m.now.Process.Kill()
				<-m.now.ended
			},
			start:  func() { c.start(m) },
			signal: func(s os.Signal) { _ = m.now.Process.Signal(s) },
		})
	}
}

// disturbEtcd disturbs one member, or kills two of three: without a majority, no gate can lead. It returns when etcd
// answers again, so that no other fault takes the majority away for longer.
func (c *chaos) disturbEtcd(first int, majority bool, kind int, lasts time.Duration) {
	if !c.etcdBusy.TryLock() {
		return
	}
	defer c.etcdBusy.Unlock()
	members := c.etcd.Members
	disturbed := []*etcdcluster.Member{members[first]}
	if majority {
		kind, disturbed = 0, append(disturbed, members[(first+1)%len(members)])
	}
	v := victim{
		kill: func() {
			for _, m := range disturbed {
				m.Kill()
			}
		},
		start: func() {
			for _, m := range disturbed {
				if err := m.Start(); err != nil {
					c.t.Error(err)
				}
			}
		},
		signal: func(s os.Signal) { _ = disturbed[0].Signal(s) },
	}
	for i, m := range disturbed {
		if i > 0 {
			v.name += " and "
		}
		v.name += m.Name
		v.links = append(v.links, m.Clients, m.Peers)
	}
	c.disturb(kind, lasts, v)
	for _, m := range disturbed {
		if err := m.Wait(c.t.Context()); err != nil {
			c.t.Error(err)
		}
	}
}

// disturb lets a fault happen, and ends it.
func (c *chaos) disturb(kind int, lasts time.Duration, v victim) {
	c.log("%s %s for %v", faultKinds[kind], v.name, lasts)
	switch kind {
	case 0:
		v.kill()
		time.Sleep(lasts)
		v.start()
		return
	case 1:
		v.signal(syscall.SIGSTOP)
		time.Sleep(lasts)
		v.signal(syscall.SIGCONT)
		return
	}
	for _, l := range v.links {
		switch kind {
		case 2:
			l.Cut()
		case 3:
			l.Hold()
		case 4:
			l.Slow(50 * time.Millisecond)
		}
	}
	time.Sleep(lasts)
	for _, l := range v.links {
		l.Release()
	}
}
