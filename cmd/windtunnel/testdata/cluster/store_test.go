package store

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/assert"
	"github.com/windtunnel/windtunnel/sim/cluster"
)

func post(t *testing.T, url, text string) {
	t.Helper()
	answer, err := http.Post(url, "text/plain", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Fatal(answer.Status)
	}
}

func get(t *testing.T, url string) string {
	t.Helper()
	answer, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(answer.Body)
	return string(text)
}

func startStores(c *cluster.Cluster) *cluster.Node {
	a := c.Start("a", "./cmd/store", "-peers=http://b:8080,http://c:8080")
	c.Start("b", "./cmd/store")
	c.Start("c", "./cmd/store")
	time.Sleep(time.Second)
	return a
}

func TestCopiesLines(t *testing.T) {
	a := startStores(cluster.New(t))
	for i := range 5 {
		post(t, "http://a:8080", fmt.Sprint(i))
	}
	if got := get(t, "http://b:8080"); got != "0\n1\n2\n3\n4\n" {
		t.Fatalf("b has %q", got)
	}
	a.Kill()
	a.Restart()
	time.Sleep(time.Second)
	if got := get(t, "http://a:8080"); got != "0\n1\n2\n3\n4\n" {
		t.Fatalf("a has %q after its end", got)
	}
}

// Two lines that are sent at the same time arrive in one order here, and in another one there.
func TestCopiesLinesInOneOrder(t *testing.T) {
	startStores(cluster.New(t))
	done := make(chan bool)
	for i := range 2 {
		go func() {
			post(t, "http://a:8080", fmt.Sprint(i))
			done <- true
		}()
	}
	<-done
	<-done
	if b, c := get(t, "http://b:8080"), get(t, "http://c:8080"); b != c {
		t.Fatalf("b has %q, c has %q", b, c)
	}
}

// The latest release works with the next one.
func TestUpgradesOneByOne(t *testing.T) {
	c := cluster.New(t)
	c.Start("a", "./cmd/store", "-peers=http://b:8080")
	c.Start("b", "example.com/store/cmd/store@v1.0.0")
	time.Sleep(time.Second)
	post(t, "http://a:8080", "new")
	if got := get(t, "http://b:8080"); got != "new\n" {
		t.Fatalf("b has %q", got)
	}
}

func clock() {
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, time.Now().Unix()) })
	name, _ := os.Hostname()
	fmt.Println(name, os.Args, os.Getpid(), os.Getenv("ZONE"))
	http.ListenAndServe(":80", nil)
}

func TestMachinesHaveClocksAndPauses(t *testing.T) {
	t.Setenv("ZONE", "north")
	c := cluster.New(t)
	n := c.StartFunc("clock", clock, "-x")
	time.Sleep(time.Second)
	wants := func(ahead int64) {
		t.Helper()
		if got, want := get(t, "http://clock"), fmt.Sprint(time.Now().Unix()+ahead); got != want {
			t.Fatalf("the clock is at %s, want %s", got, want)
		}
	}
	wants(0)
	n.SetClock(-time.Hour)
	wants(-3600)
	n.SetClock(0)
	n.Pause()
	client := http.Client{Timeout: time.Second}
	if _, err := client.Get("http://clock"); !os.IsTimeout(err) {
		t.Fatal(err)
	}
	n.Resume()
	wants(0)
	if got := n.Output(); got != "clock [clock -x] 5000001 north\n" {
		t.Fatalf("printed %q", got)
	}
}

func waitForSignal() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	fmt.Println(<-signals)
	os.Exit(7)
}

func TestProgramsEnd(t *testing.T) {
	c := cluster.New(t)
	n := c.StartFunc("n", waitForSignal)
	time.Sleep(time.Second)
	n.Signal(syscall.SIGTERM)
	if code := n.Wait(); code != 7 || n.Output() != "terminated\n" {
		t.Fatal(code, n.Output())
	}
	m := c.Start("m", "./cmd/store")
	time.Sleep(time.Second)
	m.Signal(syscall.SIGTERM)
	if code := m.Wait(); code != -1 {
		t.Fatal(code)
	}
	if out, code := c.Run("x", "./cmd/store", "-wrong"); code != 2 || !strings.Contains(out, "Usage of store") {
		t.Fatal(code, out)
	}
}

// echo serves TCP and UDP.
func echo() {
	listener, err := net.Listen("tcp", ":7")
	if err != nil {
		panic(err)
	}
	datagrams, err := net.ListenPacket("udp", ":7")
	if err != nil {
		panic(err)
	}
	go func() {
		b := make([]byte, 1500)
		for {
			n, from, _ := datagrams.ReadFrom(b)
			datagrams.WriteTo(b[:n], from)
		}
	}()
	for {
		client, err := listener.Accept()
		if err != nil {
			panic(err)
		}
		go func() {
			io.Copy(client, client)
			client.Close()
		}()
	}
}

func dial(t *testing.T) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", "echo:7")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// say sends a text and waits for the answer.
func say(c net.Conn, text string) error {
	c.SetDeadline(time.Now().Add(5 * time.Second))
	sent := make(chan error, 1)
	go func() {
		_, err := io.WriteString(c, text)
		sent <- err
	}()
	answer := make([]byte, len(text))
	if _, err := io.ReadFull(c, answer); err != nil {
		return err
	}
	if string(answer) != text {
		return fmt.Errorf("%q, want %q", answer, text)
	}
	return <-sent
}

func wants(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("%v, want %v", err, want)
	}
}

func TestConnections(t *testing.T) {
	c := cluster.New(t)
	n := c.StartFunc("echo", echo)
	time.Sleep(time.Second)
	if addresses, err := net.LookupHost("echo"); err != nil || len(addresses) != 1 {
		t.Fatal(addresses, err)
	}
	datagrams, err := net.Dial("udp", "echo:7")
	wants(t, err, nil)
	wants(t, say(datagrams, "hello"), nil)
	first := dial(t)
	wants(t, say(first, strings.Repeat("much", 1<<18)), nil) // more than is under way at a time
	c.Partition(n)
	wants(t, say(first, "1"), os.ErrDeadlineExceeded)
	c.Heal()
	time.Sleep(time.Second)
	wants(t, say(first, "1"), nil) // the answer to the first one
	n.Kill()
	_, err = io.ReadAll(first)
	wants(t, err, nil)
	_, err = net.Dial("tcp", "echo:7")
	wants(t, err, syscall.ECONNREFUSED)
	n.Restart()
	time.Sleep(time.Second)
	second := dial(t)
	wants(t, say(second, "2"), nil)
	n.PowerOff()
	wants(t, say(second, "3"), os.ErrDeadlineExceeded)
	_, err = net.Dial("tcp", "echo:7")
	wants(t, err, syscall.ETIMEDOUT)
	n.Restart()
	time.Sleep(time.Second)
	if err := say(second, "4"); err == nil {
		t.Fatal("a connection has survived a power cut")
	}
	wants(t, say(dial(t), "5"), nil)
	_, err = net.Dial("tcp", "nobody:7")
	wants(t, err, syscall.ECONNREFUSED)
}

func TestProgramWithWrongFlag(t *testing.T) {
	cluster.New(t).Start("a", "./cmd/store", "-wrong")
	time.Sleep(time.Hour)
}

func TestWaitsForEver(t *testing.T) {
	cluster.New(t).StartFunc("echo", echo)
	<-make(chan bool)
}

func TestNoSuchPackage(t *testing.T) { cluster.New(t).Start("a", "./cmd/shop") }

func TestFunctionWithVariables(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("a", func() { t.Log("in another process") })
}

// Each subtest has machines of its own, on which programs follow one another and find the files that are there.
func TestMachinesRunSeveralPrograms(t *testing.T) {
	for _, first := range []string{"one\n", "two\n"} {
		t.Run(first, func(t *testing.T) {
			t.Parallel()
			c := cluster.New(t)
			a := c.Add("a")
			if data, found := a.Disk().ReadFile("lines"); found {
				t.Fatalf("a new machine has %q", data)
			}
			a.Disk().WriteFile("lines", []byte(first))
			a.Start("example.com/store/cmd/store@v1.0.0")
			time.Sleep(time.Second)
			a.PowerOff()
			for range 2 {
				if out, code := a.Run("./cmd/store", "-wrong"); code != 2 || strings.Count(out, "Usage of") != 1 {
					t.Fatal(code, out)
				}
			}
			a.Start("./cmd/store")
			time.Sleep(time.Second)
			post(t, "http://a:8080", "new")
			if got := get(t, "http://a:8080"); got != first+"new\n" {
				t.Fatalf("a has %q", got)
			}
			c.Partition(a) // the next subtest has none, and no connection to this machine
			a.PowerOff()
		})
	}
}

// A connection fails only for a cut, and is slow only for a slow link.
func TestConnectionsAreDisturbed(t *testing.T) {
	for _, fault := range []cluster.Fault{cluster.Cuts, cluster.SlowLinks} {
		t.Run(string(fault), func(t *testing.T) {
			c := cluster.New(t)
			c.StartFunc("echo", echo)
			time.Sleep(time.Second)
			conn := dial(t)
			c.Disturb(fault)
			for range 20 {
				began := time.Now()
				if err := say(conn, "1"); err != nil && fault == cluster.SlowLinks {
					t.Fatal(err)
				} else if err != nil {
					assert.Reachable("a connection breaks")
					return
				}
				if took := time.Since(began); took > 250*time.Millisecond {
					t.Fatalf("a round trip takes %v, and a slow link adds at most 100ms each way", took)
				} else if took > 150*time.Millisecond {
					assert.Reachable("an answer is slow")
				}
				time.Sleep(100 * time.Millisecond)
			}
		})
	}
}

func TestTwoClustersAtOnce(t *testing.T) {
	cluster.New(t)
	t.Run("inner", func(t *testing.T) { cluster.New(t) })
}

// Plain go test passes.
func TestBrokenAssertionWithoutACluster(*testing.T) { assert.Unreachable("it is reached at once") }

func openSockets() {
	_, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_RAW, syscall.IPPROTO_UDP)
	fmt.Println(err)
	_, err = net.ListenPacket("ip4:icmp", "127.0.0.1")
	fmt.Println(errors.Is(err, syscall.EPERM))
}

func TestMachinesHaveNoRawSockets(t *testing.T) {
	n := cluster.New(t).StartFunc("n", func() { openSockets(); select {} })
	time.Sleep(time.Second)
	if got := n.Output(); got != "operation not permitted\ntrue\n" {
		t.Fatalf("printed %q", got)
	}
}
