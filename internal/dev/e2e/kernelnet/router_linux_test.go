package kernelnet

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

var addresses = [2]net.IP{Client: {10, 0, 0, 1}, Server: {10, 0, 0, 2}}

// newHost makes a network namespace whose only link is the returned TUN device, and calls start in it.
func newHost(address net.IP, start func() error) (link *os.File, err error) {
	var thread sync.WaitGroup
	thread.Go(func() {
		runtime.LockOSThread() // for good, so that nothing else runs in the namespace
		if err = unix.Unshare(unix.CLONE_NEWNET); err == nil {
			link, err = openLink(address)
		}
		if err == nil {
			err = start()
		}
	})
	thread.Wait()
	return link, err
}

func openLink(address net.IP) (*os.File, error) {
	request, err := unix.NewIfreq("link")
	if err != nil {
		return nil, err
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(socket)
	tun, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	err = errors.Join(unix.IoctlIfreq(tun, unix.TUNSETIFF, request),
		request.SetInet4Addr(address), unix.IoctlIfreq(socket, unix.SIOCSIFADDR, request),
		request.SetInet4Addr(net.CIDRMask(24, 32)), unix.IoctlIfreq(socket, unix.SIOCSIFNETMASK, request))
	request.SetUint16(unix.IFF_UP)
	err = errors.Join(err, unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request),
		// A namespace inherits this setting from the machine. Every kernel has Reno.
		os.WriteFile("/proc/sys/net/ipv4/tcp_congestion_control", []byte("reno"), 0))
	return os.NewFile(uintptr(tun), "link"), err
}

// router is in the middle of the link between two hosts, whose kernels do not notice what it drops.
type router struct {
	Schedule
	start time.Time

	mu        sync.Mutex      // guards the fields below
	forgotten map[uint16]bool // by client port, the connections from before ForgetsAt, which it drops from then on
	delay     time.Duration   // the most by which the router has forwarded a packet too late
}

// drops reports whether the router drops a packet that reaches it at the given time of the run.
func (r *router) drops(from Side, packet []byte, at time.Duration) bool {
	const plainIPv4, protocol, ports = 0x45, 9, 20
	if packet[0] != plainIPv4 || packet[protocol] != unix.IPPROTO_TCP {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	port := binary.BigEndian.Uint16(packet[ports+2*from:])
	if at < r.ForgetsAt {
		r.forgotten[port] = true
	}
	return at >= r.ForgetsAt && r.forgotten[port] ||
		slices.ContainsFunc(r.Outages, func(o Outage) bool { return o.Drops[from] && o.From <= at && at < o.Until })
}

// forward carries the packets of one side until its link is closed.
func (r *router) forward(from Side, links [2]*os.File) {
	type packet struct {
		data []byte
		due  time.Time
	}
	inTransit := make(chan packet, 1024)
	go func() {
		defer close(inTransit)
		for buffer := make([]byte, 2048); ; {
			n, err := links[from].Read(buffer)
			if err != nil {
				return
			}
			if !r.drops(from, buffer[:n], time.Since(r.start)+r.Latency/2) {
				inTransit <- packet{slices.Clone(buffer[:n]), time.Now().Add(r.Latency)}
			}
		}
	}()
	for p := range inTransit {
		time.Sleep(time.Until(p.due))
		links[from.Other()].Write(p.data)
		r.mu.Lock()
		r.delay = max(r.delay, time.Since(p.due))
		r.mu.Unlock()
	}
}

// process is this test binary, running TestOneSide in a network namespace of its own.
type process struct {
	link   *os.File
	input  io.Writer
	output *json.Decoder
	stop   func()
}

// startProcess starts the process of one side. It returns when the process waits for its Program, which tells it the
// schedule to run.
func startProcess(t *testing.T, side Side) *process {
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestOneSide$", side.String())
	command.Stderr, command.Env = os.Stderr, append(os.Environ(), "GOMAXPROCS=1")
	input, err := command.StdinPipe()
	require.NoError(t, err)
	output, err := command.StdoutPipe()
	require.NoError(t, err)
	link, err := newHost(addresses[side], command.Start)
	require.NoError(t, err)
	p := &process{link, input, json.NewDecoder(output), func() {
		input.Close()
		command.Wait()
		link.Close()
	}}
	require.NoError(t, p.output.Decode(&struct{}{}))
	return p
}

// TestOneSide is the child process that plays the client or the server. It exits only when its input ends, because an
// exit would disturb the other runs.
func TestOneSide(t *testing.T) {
	need.Arguments(t)
	fmt.Println("{}")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if err := RunOnTransport(lines.Text()); err != nil {
			log.Fatal(err)
		}
	}
}

// runOnKernel runs a schedule over the real kernel's TCP, beginning at start.
func runOnKernel(sides [2]*process, s Schedule, start time.Time) (run realRun, err error) {
	r := &router{Schedule: s, start: start, forgotten: map[uint16]bool{}}
	for side := range Side(2) {
		go r.forward(side, [2]*os.File{sides[Client].link, sides[Server].link})
		program := Program{s, side, addresses[Server].String(), start}
		err = errors.Join(err, json.NewEncoder(sides[side].input).Encode(program))
	}
	for side, p := range sides {
		err = errors.Join(err, p.output.Decode(&run.Logs[side]))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	run.Schedule, run.RouterDelay = s, r.delay
	return run, err
}
