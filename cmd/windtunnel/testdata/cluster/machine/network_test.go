package machine

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// client opens a connection for each request, and gives up after a second.
var client = http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

// get returns the body of a response, or nothing.
func get(url string) string {
	response, err := client.Get(url)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// relay responds to /b with "ok" if it reaches the node b, and to / in any case.
func relay() {
	http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			fmt.Fprint(w, "ok")
			return
		}
		fmt.Fprint(w, get("http:/"+r.URL.Path))
	}))
}

func startRelays(c *cluster.Cluster, names ...string) (nodes []*cluster.Node) {
	for _, name := range names {
		n := c.StartFunc(name, relay)
		n.WaitForPort(80)
		nodes = append(nodes, n)
	}
	return nodes
}

func TestSplitIsolatesTheBusiestNode(t *testing.T) {
	c := cluster.New(t)
	nodes := startRelays(c, "a", "b", "c")
	expect := func(want map[string]bool, paths ...string) {
		t.Helper()
		for _, path := range paths {
			if reached := get("http://"+path) == "ok"; reached != want[path] {
				t.Fatalf("%s: reached is %t", path, reached)
			}
		}
	}
	all := map[string]bool{"b/a": true, "b/c": true, "a/c": true, "c/a": true}
	expect(all, "b/a", "b/c", "b/a", "b/c")
	leader := c.Busiest()
	if leader.Name() != "b" {
		t.Fatalf("the busiest node is %s, want b", leader.Name())
	}

	c.Split(cluster.Links{From: []*cluster.Node{leader}})
	expect(map[string]bool{"b/": true, "a/c": true}, "b/", "a/c", "b/a", "c/b")
	c.Heal()
	expect(all, "b/a")

	c.Split(cluster.Links{From: nodes[:1], To: nodes[2:]}) // b is a bridge
	expect(map[string]bool{"b/a": true, "b/c": true}, "b/a", "b/c", "a/c", "c/a")
}

func TestLatencyDelaysMessages(t *testing.T) {
	c := cluster.New(t)
	startRelays(c, "a")
	c.Latency(100*time.Millisecond, 100*time.Millisecond)
	began := time.Now()
	body := get("http://a/")
	// The handshake and the request are a round trip each.
	if took := time.Since(began); body != "ok" || took < 400*time.Millisecond {
		t.Fatalf("the response is %q after %v, want ok after 400ms", body, took)
	}
}

func TestDisksHaveTheirSectorSize(t *testing.T) {
	c := cluster.New(t)
	c.Disks(cluster.DiskOptions{Sector: 512})
	n := c.StartFunc("a", func() {
		os.WriteFile("/zeros", make([]byte, 4096), 0o600)
		time.Sleep(time.Hour)
	})
	time.Sleep(time.Second)
	n.Disk().Corrupt("/zeros", 0)
	data, _ := n.Disk().ReadFile("/zeros")
	if inverted := bytes.Count(data, []byte{0xff}); inverted != 512 {
		t.Fatalf("%d bytes are inverted, want one sector of 512", inverted)
	}
}
