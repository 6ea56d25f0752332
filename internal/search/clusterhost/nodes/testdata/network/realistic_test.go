package network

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

// reflect sends back what it receives, and prints a line for each connection.
func reflect() {
	name, _ := os.Hostname()
	l, err := net.Listen("tcp", name+":80")
	for err == nil {
		var conn net.Conn
		if conn, err = l.Accept(); err == nil {
			fmt.Println("accepted")
			go func() {
				defer conn.Close()
				io.Copy(conn, conn)
			}()
		}
	}
	panic(err)
}

func realistic(t *testing.T) (*cluster.Cluster, *cluster.Node) {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	n := c.StartFunc("a", reflect)
	time.Sleep(time.Second)
	return c, n
}

// takes checks the error and the seconds of a call.
func takes(t *testing.T, want error, least, most float64, call func() error) {
	t.Helper()
	began := time.Now()
	err := call()
	if took := time.Since(began).Seconds(); !errors.Is(err, want) || took < least || took > most {
		t.Fatalf("%v after %.2f s, want %v after %g to %g s", err, took, want, least, most)
	}
}

func dials(address string) func() error {
	return func() error {
		conn, err := net.Dial("tcp", net.JoinHostPort(address, "80"))
		if err == nil {
			conn.Close()
		}
		return err
	}
}

func TestRealisticConnectionsStallAndBreak(t *testing.T) {
	outage := func(seconds time.Duration) func(link) {
		return func(l link) { partition(l); time.AfterFunc(seconds*time.Second, l.Heal) }
	}
	blackHole := func(l link) { l.BlackHole(l.peer) }
	plain, impatient := net.Dialer{}, net.Dialer{Control: userTimeout}
	for _, row := range []struct {
		name        string
		dialer      net.Dialer
		fault       func(link)
		text        string
		want        error
		least, most float64
	}{
		{"backoff", plain, outage(10), "x", nil, 12.8, 18},
		{"user timeout during backoff", impatient, outage(19), "x", syscall.ETIMEDOUT, 20, 21},
		{"black hole", plain, blackHole, "x", syscall.ETIMEDOUT, 924, 925},
		{"idle black hole", plain, blackHole, "", syscall.ETIMEDOUT, 149, 151},
		{"lost FIN", plain, func(l link) { blackHole(l); l.peer.Kill() }, "", syscall.ETIMEDOUT, 149, 151},
		{"late FIN", plain, func(l link) { outage(10)(l); l.peer.Kill() }, "", io.EOF, 12.8, 18},
		{"killed", plain, func(l link) { l.peer.Kill() }, "", io.EOF, 0, 1},
		{"rebooted", plain, func(l link) {
			l.peer.PowerOff()
			time.AfterFunc(10*time.Second, func() { l.peer.Restart() })
		}, "x", syscall.ECONNRESET, 12.8, 18},
		{"idle reboot", plain, func(l link) { l.peer.PowerOff(); l.peer.Restart() }, "", syscall.ECONNRESET, 14, 16},
		{"vanished", plain, func(l link) { l.peer.Vanish(); l.peer.Restart() }, "x", syscall.ETIMEDOUT, 924, 925},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, n := realistic(t)
			conn, err := row.dialer.Dial("tcp", "a:80")
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			row.fault(link{c, n, conn})
			takes(t, row.want, row.least, row.most, func() error {
				if row.text != "" {
					io.WriteString(conn, row.text)
				}
				_, err := conn.Read(make([]byte, 1))
				return err
			})
		})
	}
}

func TestRealisticDialsBackOff(t *testing.T) {
	c, n := realistic(t)
	c.Partition(n)
	if _, err := net.DialTimeout("tcp", "a:80", time.Second); err == nil {
		t.Fatal("a dial has crossed the partition")
	}
	time.AfterFunc(13*time.Second, c.Heal)
	takes(t, nil, 19, 22, dials("a"))
	time.Sleep(3 * time.Minute)
	if got := n.Output(); got != "accepted\n" {
		t.Fatalf("the abandoned dial was retransmitted: %q", got)
	}
	c.BlackHole(n)
	takes(t, nil, 0, 1, dials("a"))
	n.Kill()
	takes(t, syscall.ECONNREFUSED, 0, 1, dials("a"))
}

func TestRealisticNamesFollowTheirHosts(t *testing.T) {
	c, n := realistic(t)
	other := c.StartFunc("b", reflect)
	c.SetAddresses("service", "dead", "a", "b")
	before, _ := net.LookupHost("service")
	n.Vanish()
	n.Restart()
	after, _ := net.LookupHost("service")
	takes(t, syscall.ETIMEDOUT, 127, 128, dials(before[1]))
	takes(t, nil, 0, 1, dials(after[1]))
	takes(t, nil, 0, 1, dials("a"))
	takes(t, nil, 127, 128, dials("service"))
	takes(t, nil, 0, 1, dials(after[2]))
	time.Sleep(time.Second)
	if a, b := strings.Count(n.Output(), "\n"), strings.Count(other.Output(), "\n"); a != 3 || b != 1 {
		t.Fatalf("a has %d connections, and b has %d", a, b)
	}
}

// lookUp prints the result of a look-up each second.
func lookUp() {
	for ; ; time.Sleep(time.Second) {
		began := time.Now()
		found, err := net.LookupIP("a")
		fmt.Println(min(len(found), 2), time.Since(began) > 900*time.Millisecond, err)
	}
}

func TestRealisticLookupsAreSlowOrFail(t *testing.T) {
	c, _ := realistic(t)
	n := c.Add("n")
	n.SetLookups(3*time.Second, true)
	n.StartFunc(lookUp)
	time.Sleep(2 * time.Second)
	n.SetLookups(0, false)
	time.Sleep(2500 * time.Millisecond)
	if got := n.Output(); got != "0 true lookup a: server misbehaving\n1 false <nil>\n" {
		t.Fatal(got)
	}
	c.DisturbNodes([]*cluster.Node{n}, cluster.BadLookups)
	time.Sleep(20 * time.Minute)
	c.Calm()
	time.Sleep(15 * time.Second)
	for _, want := range []string{"1 true <nil>", "2 false <nil>", "0 false lookup"} {
		if got := n.Output(); !strings.Contains(got, want) || !strings.HasSuffix(got, "1 false <nil>\n") {
			t.Fatalf("want %q, and no fault at the end:\n%s", want, got)
		}
	}
}

func TestRealisticFaultsAreDrawn(t *testing.T) {
	for _, fault := range []cluster.Fault{cluster.BlackHoles, cluster.VanishingHosts} {
		t.Run(string(fault), func(t *testing.T) {
			c, n := realistic(t)
			conn, err := net.Dial("tcp", "a:80")
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			c.Disturb(fault)
			time.Sleep(10 * time.Second)
			c.Calm()
			n.WaitForPort(80)
			takes(t, syscall.ETIMEDOUT, 130, 150, func() error { _, err := conn.Read(make([]byte, 1)); return err })
		})
	}
}

func TestRealisticDialsOutlastARestart(t *testing.T) {
	c, n := realistic(t)
	for _, end := range []func(){n.Kill, n.PowerOff} {
		c.Partition(n)
		time.AfterFunc(time.Second, func() { end(); n.Restart(); time.Sleep(time.Second / 2); c.Heal() })
		takes(t, nil, 2, 3, dials("a"))
	}
	c.Latency(100*time.Millisecond, 100*time.Millisecond)
	go func() { n.PowerOff(); n.Restart() }()
	time.Sleep(250 * time.Millisecond) // The power fails while the SYN is on its way.
	takes(t, nil, 1, 2, dials("a"))
}
