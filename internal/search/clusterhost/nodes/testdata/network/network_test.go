// Package network has what nodes must see of each other. The times are those of tcp(7).
package network

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/check/model"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

// mute accepts connections and prints whose they are. It reads one byte of each, and never writes.
func mute() {
	l, err := net.Listen("tcp", ":80")
	if err != nil {
		panic(err)
	}
	for {
		conn, err := l.Accept()
		if err != nil {
			panic(err)
		}
		fmt.Println(net.LookupAddr(conn.RemoteAddr().(*net.TCPAddr).IP.String()))
		go func() {
			_, err := conn.Read(make([]byte, 1))
			fmt.Println(err)
			time.Sleep(24 * time.Hour)
			conn.Close()
		}()
	}
}

const peer = "db-0.db.test"

type link struct {
	*cluster.Cluster
	peer *cluster.Node
	conn net.Conn
}

func connect(t *testing.T, d net.Dialer) link {
	c := cluster.New(t)
	n := c.StartFunc(peer, mute)
	time.Sleep(time.Second)
	conn, err := d.Dial("tcp", peer+":80")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return link{c, n, conn}
}

func userTimeout(_, _ string, raw syscall.RawConn) error {
	const option = 18
	return raw.Control(func(fd uintptr) { syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, option, 20_000) })
}

func partition(l link) { l.Partition(l.peer) }

func write(l link, text string) {
	io.WriteString(l.conn, text)
	time.Sleep(100 * time.Millisecond)
}

func TestConnectionsBreak(t *testing.T) {
	plain, noProbes := net.Dialer{}, net.Dialer{KeepAlive: -1}
	quick := net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 2 * time.Second, Count: 3}
	for _, row := range []struct {
		name    string
		dialer  net.Dialer
		fault   func(link)
		want    error
		seconds int
	}{
		{"keep-alive", plain, partition, syscall.ETIMEDOUT, 150},
		{"quick keep-alive", net.Dialer{KeepAliveConfig: quick}, partition, syscall.ETIMEDOUT, 11},
		{"no keep-alive", noProbes, func(l link) { l.peer.PowerOff() }, os.ErrDeadlineExceeded, 3600},
		{"healed", plain, func(l link) {
			partition(l)
			time.Sleep(time.Minute)
			l.Heal()
		}, os.ErrDeadlineExceeded, 3600},
		{"rebooted", plain, func(l link) { l.peer.PowerOff(); l.peer.Restart() }, syscall.ECONNRESET, 15},
		{"unacknowledged", plain, func(l link) { partition(l); write(l, "x") }, syscall.ETIMEDOUT, 924},
		{"user timeout", net.Dialer{Control: userTimeout}, func(l link) {
			partition(l)
			write(l, "x")
		}, syscall.ETIMEDOUT, 20},
		{"later user timeout", plain, func(l link) {
			raw, _ := l.conn.(*net.TCPConn).SyscallConn()
			userTimeout("", "", raw)
			partition(l)
		}, syscall.ETIMEDOUT, 30},
		{"killed", plain, func(l link) { write(l, "x"); l.peer.Kill() }, io.EOF, 0},
		{"killed with unread data", plain, func(l link) { write(l, "xy"); l.peer.Kill() }, syscall.ECONNRESET, 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			l := connect(t, row.dialer)
			row.fault(l)
			began := time.Now()
			l.conn.SetDeadline(began.Add(time.Hour))
			_, err := l.conn.Read(make([]byte, 1))
			took := time.Since(began)
			if !errors.Is(err, row.want) || (took-time.Duration(row.seconds)*time.Second).Abs() > time.Second {
				t.Errorf("%v after %v, want %v after %d s", err, took, row.want, row.seconds)
			}
		})
	}
}

func TestAServerKnowsItsClientAndGivesItUp(t *testing.T) {
	l := connect(t, net.Dialer{KeepAlive: -1})
	partition(l)
	time.Sleep(151 * time.Second)
	want := fmt.Sprintf("[test] <nil>\nread tcp %v->%v: read: connection timed out\n",
		l.conn.RemoteAddr(), l.conn.LocalAddr())
	if got := l.peer.Output(); got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
}

func TestADatagramToAClosedPortIsRefused(t *testing.T) {
	l := connect(t, net.Dialer{})
	conn, err := net.Dial("udp", peer+":53")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for _, program := range []string{"runs", "is killed"} {
		io.WriteString(conn, "question")
		conn.SetDeadline(time.Now().Add(time.Minute))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("the program %s: %v", program, err)
		}
		l.peer.Kill()
	}
}

func TestPortsAreUsedAgain(t *testing.T) {
	for range 46_000 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil || l.Addr().(*net.TCPAddr).Port > 65535 {
			t.Fatal(l, err)
		}
		l.Close()
	}
}

func TestPendingWritesAreLinearizable(t *testing.T) {
	c := cluster.New(t)
	history := c.NewHistory()
	history.Call(0, model.Write[int]{Value: 1}).Return(nil)
	for i := range 30 {
		history.Call(0, model.Write[int]{Value: 100 + i})
	}
	history.Call(1, model.Read{}).Return(1)
	c.Linearizable("the register is linearizable", model.Register(0), history)
}

// The test leaves a goroutine behind, so its process goes on for some seconds.
func TestNodesStopWithTheTest(t *testing.T) {
	cluster.New(t).StartFunc("late", func() {
		time.Sleep(5 * time.Second)
		panic("the test has ended")
	})
	go time.Sleep(time.Hour)
}

func TestARequestOutlastsTheTest(t *testing.T) {
	cluster.New(t).StartFunc(peer, mute)
	time.Sleep(time.Second)
	conn, err := net.Dial("tcp", peer+":80")
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(conn, "?")
	go io.Copy(io.Discard, conn)
}
