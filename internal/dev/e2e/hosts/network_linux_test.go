package hosts

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// network forwards packets between hosts, and resolves their names.
type network struct {
	t         *testing.T
	folder    string
	roundTrip time.Duration
	names     map[string][]*host

	mu       sync.Mutex // guards the fields below, and the filters' state
	devices  map[netip.Addr]*os.File
	filters  []*filter
	narrowed []*bottleneck
	maxLag   time.Duration // the longest delay of a packet beyond the intended delay of its link
}

// packet is a TCP segment in IPv4.
type packet struct {
	from, to netip.AddrPort
	syn      bool
	data     []byte
	sent     time.Time
}

// filter drops the packets that it matches.
type filter struct {
	matches func(packet) bool
	dropped int
}

func newNetwork(t *testing.T, roundTrip time.Duration) *network {
	n := &network{
		t: t, folder: t.TempDir(), roundTrip: roundTrip,
		names: map[string][]*host{}, devices: map[netip.Addr]*os.File{},
	}
	n.writeNames()
	t.Cleanup(func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		t.Logf("the load of this machine has delayed packets by up to %v", n.maxLag.Round(time.Millisecond))
	})
	return n
}

// host returns the first host of a name. It adds a host if the name is new.
func (n *network) host(name string) *host {
	if n.names[name] == nil {
		n.setName(name, n.addHost())
	}
	return n.names[name][0]
}

func (n *network) addHost() *host {
	h := newHost(n.t, n.folder, netip.AddrFrom4([4]byte{192, 0, 2, byte(len(n.devices) + 1)}))
	n.mu.Lock()
	defer n.mu.Unlock()
	n.devices[h.address] = h.device
	inFlight := make(chan packet, 1024)
	go readPackets(h.device, inFlight)
	go func() {
		for p := range inFlight {
			time.Sleep(time.Until(p.sent.Add(n.roundTrip / 2)))
			n.deliver(p)
		}
	}()
	return h
}

// setName gives a name the addresses of some hosts. A running Go program notices that within 5 s.
func (n *network) setName(name string, hosts ...*host) {
	n.names[name] = hosts
	n.writeNames()
}

func (n *network) writeNames() {
	var text []byte
	for name, hosts := range n.names {
		for _, h := range hosts {
			text = fmt.Appendln(text, h.address, name)
		}
	}
	// The file is mounted, so it cannot be replaced. It keeps its size, so that no reader finds it truncated.
	file, err := os.OpenFile(filepath.Join(n.folder, "hosts"), os.O_WRONLY|os.O_CREATE, 0o600)
	require.NoError(n.t, err)
	defer file.Close()
	_, err = fmt.Fprintf(file, "%-2048s", text)
	require.NoError(n.t, err)
}

func readPackets(device *os.File, out chan<- packet) {
	defer close(out)
	endpoint := func(address, port []byte) netip.AddrPort {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte(address)), binary.BigEndian.Uint16(port))
	}
	for {
		ip := make([]byte, 1500)
		size, err := device.Read(ip)
		if err != nil {
			return
		}
		if ip[0]>>4 == 4 && ip[9] == unix.IPPROTO_TCP {
			tcp := ip[4*(ip[0]&0xf):]
			out <- packet{
				from: endpoint(ip[12:], tcp), to: endpoint(ip[16:], tcp[2:]), syn: tcp[13]&2 != 0,
				data: ip[:size], sent: time.Now(),
			}
		}
	}
}

func (n *network) deliver(p packet) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.maxLag = max(n.maxLag, time.Since(p.sent)-n.roundTrip/2)
	device := n.devices[p.to.Addr()]
	for _, f := range n.filters {
		if f.matches(p) {
			f.dropped++
			device = nil
		}
	}
	i := slices.IndexFunc(n.narrowed, func(b *bottleneck) bool { return b.matches(p) })
	switch {
	case device == nil:
	case i < 0:
		device.Write(p.data)
	default:
		n.narrowed[i].enqueue(device, p)
	}
}

// bottleneck is a link with little bandwidth. It drops the packets that would wait for longer than maxQueueing.
type bottleneck struct {
	matches   func(packet) bool
	bandwidth int       // bytes per second
	freeAt    time.Time // when its queue is empty
	queue     chan func()
	carried   atomic.Int64 // bytes
}

const maxQueueing = 200 * time.Millisecond

// limitRate makes some packets share a bandwidth, in bytes per second.
func (n *network) limitRate(bandwidth int, matches func(packet) bool) *bottleneck {
	b := &bottleneck{matches: matches, bandwidth: bandwidth, queue: make(chan func(), 1024)}
	go func() {
		for {
			select {
			case send := <-b.queue:
				send()
			case <-n.t.Context().Done():
				return
			}
		}
	}()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.narrowed = append(n.narrowed, b)
	return b
}

func (b *bottleneck) enqueue(device *os.File, p packet) {
	wait := max(time.Until(b.freeAt), 0)
	if wait > maxQueueing || len(b.queue) == cap(b.queue) {
		return
	}
	due := time.Now().Add(wait + time.Duration(len(p.data))*time.Second/time.Duration(b.bandwidth))
	b.freeAt = due
	b.carried.Add(int64(len(p.data)))
	b.queue <- func() {
		time.Sleep(time.Until(due))
		device.Write(p.data)
	}
}

// drop drops packets silently until heal is called. The test fails if no packet has matched.
func (n *network) drop(matches func(packet) bool) (heal func()) {
	f := &filter{matches: matches}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.filters = append(n.filters, f)
	n.t.Log(time.Now().Format(time.StampMilli), "packets are dropped")
	heal = sync.OnceFunc(func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.filters = slices.DeleteFunc(n.filters, func(other *filter) bool { return other == f })
		if f.dropped == 0 {
			n.t.Error("a fault has dropped no packet")
		}
	})
	n.t.Cleanup(heal)
	return heal
}

func (n *network) dropFor(lasts time.Duration, matches func(packet) bool) {
	heal := n.drop(matches)
	time.Sleep(lasts)
	heal()
}

// packetsOf matches the packets from and to the hosts that currently have these names.
func (n *network) packetsOf(names ...string) func(packet) bool {
	addresses := map[netip.Addr]bool{}
	for _, name := range names {
		addresses[n.host(name).address] = true
	}
	return func(p packet) bool { return addresses[p.from.Addr()] || addresses[p.to.Addr()] }
}

// direction selects packets as one host sees them.
type direction string

const (
	outbound direction = "outbound"
	inbound  direction = "inbound"
	bothWays direction = "both ways"
)

// between matches the packets between a host and some others.
func (n *network) between(name string, way direction, others ...string) func(packet) bool {
	address, touchesOther := n.host(name).address, n.packetsOf(others...)
	return func(p packet) bool {
		return touchesOther(p) &&
			(p.from.Addr() == address && way != inbound || p.to.Addr() == address && way != outbound)
	}
}

// established narrows a match to the connections that exist now, as if a firewall had forgotten them.
func established(matches func(packet) bool) func(packet) bool {
	isNew := map[[2]netip.AddrPort]bool{}
	return func(p packet) bool {
		flow := [2]netip.AddrPort{p.from, p.to}
		isNew[flow] = isNew[flow] || p.syn
		return matches(p) && !isNew[flow]
	}
}
