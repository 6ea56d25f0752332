// Package guests has clusters in which an installed program, source/peer.c, talks to Go nodes and to its like.
package guests

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func peer(c *cluster.Cluster, name, steps string) *cluster.Node {
	return c.StartServer(name, "./peer", strings.Fields(steps)...)
}

// expect waits until all timeouts have passed.
func expect(t *testing.T, n *cluster.Node, want ...string) {
	t.Helper()
	time.Sleep(time.Hour)
	if got, lines := strings.TrimSpace(n.Output()), strings.Join(want, "\n"); got != lines {
		t.Errorf("%s has printed:\n%s\nwant:\n%s", n.Name(), got, lines)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// accept is for the program of a Go node.
func accept() net.Conn { return must(must(net.Listen("tcp", ":80")).Accept()) }

func serve(c *cluster.Cluster, program func()) *cluster.Node {
	n := c.StartFunc("web", program)
	time.Sleep(time.Second)
	return n
}

func TestADialIsRefusedOrTimesOut(t *testing.T) {
	c := cluster.New(t)
	peer(c, "near", "")
	c.Partition(peer(c, "far", "listen 0.0.0.0 80"))
	n := peer(c, "n", "dial near 80 dial nobody 80 dial far 80 dial-within 5 far 80")
	expect(t, n, "dial ECONNREFUSED 0s", "dial ECONNREFUSED 0s", "dial ETIMEDOUT 127s", "dial ETIMEDOUT 5s")
}

func TestAPartitionDelaysADialAndData(t *testing.T) {
	c := cluster.New(t)
	server := peer(c, "server", "listen :: 80 accept sender read-all")
	c.Partition(server)
	client := peer(c, "client", "dial server 80 write 1000000 close")
	time.Sleep(10 * time.Second)
	c.Heal()
	expect(t, client, "dial 0 10s", "write 1000000 0s")
	expect(t, server, "listen 0 0s", "sender client", "read 1000000 10s")
}

func TestTheOutsideIsRefused(t *testing.T) {
	n := peer(cluster.New(t), "n.test", "dial 192.0.2.1 80 dial outside.internal 80 udp-dial 192.0.2.1 53")
	expect(t, n, "dial ENETUNREACH 0s", "dial ENOENT 0s", "dial ENETUNREACH 0s")
}

func TestLoopbackIsHiddenFromOtherNodes(t *testing.T) {
	c := cluster.New(t)
	n := peer(c, "n", "listen localhost 80 dial localhost 80 dial n 80")
	if _, err := net.Dial("tcp", "n:80"); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Error(err)
	}
	expect(t, n, "listen 0 0s", "dial 0 0s", "dial ECONNREFUSED 0s")
}

func TestAResetIsReportedOnce(t *testing.T) {
	c := cluster.New(t)
	serve(c, func() {
		conn := accept()
		time.Sleep(time.Second)
		conn.Close() // with unread data
		time.Sleep(24 * time.Hour)
	})
	n := peer(c, "n", "dial web 80 write 1 read read write 1")
	expect(t, n, "dial 0 0s", "write 1 0s", "read ECONNRESET 1s", "read 0 0s", "SIGPIPE", "write EPIPE 0s")
}

func TestUnreadDataOfAGuestResetsItsPeer(t *testing.T) {
	c := cluster.New(t)
	for name, end := range map[string]string{"closes": "close", "killed": ""} {
		n := peer(c, name, "listen 0.0.0.0 80 accept sleep 1 "+end)
		conn := must(net.Dial("tcp", name+":80"))
		must(conn.Write([]byte("x")))
		time.Sleep(2 * time.Second)
		if end == "" {
			n.Kill()
		}
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
			t.Error(name, err)
		}
	}
}

func TestKeepAliveAndTheUserTimeoutEndASilentConnection(t *testing.T) {
	c := cluster.New(t)
	server := peer(c, "server", "listen 0.0.0.0 80")
	probes := peer(c, "probes", "dial server 80 keep-alive 20 read")
	writes := peer(c, "writes", "dial-within 7 server 80 sleep 2 write 1 read")
	waits := peer(c, "waits", "dial server 80 read")
	time.Sleep(time.Second)
	server.PowerOff()
	expect(t, probes, "dial 0 0s", "read ETIMEDOUT 29s")
	expect(t, writes, "dial 0 0s", "write 1 2s", "read ETIMEDOUT 7s")
	expect(t, waits, "dial 0 0s")
}

func TestAGuestThatWritesWaitsForItsReader(t *testing.T) {
	c := cluster.New(t)
	web := serve(c, func() {
		conn := accept()
		time.Sleep(5 * time.Second)
		fmt.Println(io.Copy(io.Discard, conn))
		time.Sleep(24 * time.Hour)
	})
	n := peer(c, "n", "dial web 80 write 100000 write 900000 close")
	expect(t, n, "dial 0 0s", "write 100000 0s", "write 900000 5s")
	expect(t, web, "1000000 <nil>")
}

func TestAGoNodeThatWritesWaitsForAGuest(t *testing.T) {
	c := cluster.New(t)
	web := serve(c, func() {
		conn := accept()
		began := time.Now()
		must(conn.Write(make([]byte, 1000000)))
		fmt.Println(time.Since(began).Round(time.Second), conn.Close())
		time.Sleep(24 * time.Hour)
	})
	expect(t, peer(c, "n", "dial web 80 sleep 5 read-all"), "dial 0 0s", "read 1000000 5s")
	expect(t, web, "5s <nil>")
}

func TestDatagramsPassBetweenGuestsAndGoNodes(t *testing.T) {
	c := cluster.New(t)
	server := peer(c, "server", "udp-bind 0.0.0.0 7 echo echo sender")
	conn := must(net.Dial("udp", "server:7"))
	c.Partition(server)
	must(conn.Write([]byte("lost")))
	time.Sleep(time.Second)
	c.Heal()
	must(conn.Write([]byte("hello")))
	reply := make([]byte, 10)
	if got := string(reply[:must(conn.Read(reply))]); got != "hello" {
		t.Error(got)
	}
	conn = must(net.Dial("udp", "server:8"))
	must(conn.Write(reply))
	if _, err := conn.Read(reply); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Error(err)
	}
	client := peer(c, "client", "udp-dial server 7 write 3 read udp-dial server 8 write 3 read")
	expect(t, client, "dial 0 0s", "write 3 0s", "read 3 0s", "dial 0 0s", "write 3 0s", "read ECONNREFUSED 0s")
	expect(t, server, "bind 0 0s", "echo 5 1s", "echo 3 0s", "sender client")
}

func TestAGuestHasTheAddressThatGoNodesFind(t *testing.T) {
	n := peer(cluster.New(t), "n", "interfaces")
	expect(t, n, "lo 127.0.0.1", "eth0 "+must(net.LookupHost("n"))[0], "index 2 0s")
}

func TestAGoNodeKnowsItsName(t *testing.T) {
	n := cluster.New(t).StartFunc("web", func() {
		fmt.Println(net.LookupCNAME("db.test"))
		fmt.Printf("%s%s", must(os.ReadFile("/etc/hostname")), must(os.ReadFile("/etc/hostname")))
		time.Sleep(24 * time.Hour)
	})
	expect(t, n, "db.test. <nil>", "web", "web")
}

func TestAGuestLooksNamesUpOnARealisticNetwork(t *testing.T) {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	server := peer(c, "server", "listen server 80")
	server.Vanish()
	server.Restart()
	c.SetAddresses("service", "server")
	c.SetAddresses("gone", "dead")
	slow := peer(c, "slow", "sleep 1 dial server 80 dial service 80 dial gone 80")
	slow.SetLookups(2*time.Second, false)
	failing := peer(c, "failing", "sleep 1 dial server 80")
	failing.SetLookups(0, true)
	expect(t, slow, "dial 0 3s", "dial 0 2s", "dial ETIMEDOUT 129s")
	if got := failing.Output(); got != "dial EAGAIN 1s\n" && got != "dial ENOENT 1s\n" { // libc may set errno
		t.Error(got)
	}
}
