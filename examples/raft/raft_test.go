package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// `windtunnel test` runs these.

func TestEntriesAreKept(t *testing.T) { appendAndRead(t) }

// This test fails: a power cut loses what was not synced.
func TestEntriesAreKeptWithoutSync(t *testing.T) { appendAndRead(t, "-nosync") }

var names = []string{"a", "b", "c"}

func startServers(c *cluster.Cluster, args ...string) (nodes []*cluster.Node) {
	for _, name := range names {
		nodes = append(nodes, c.Start(name, ".", append(args, "-servers=a,b,c", "-data=/var/lib/raft")...))
	}
	return nodes
}

// appendAndRead appends entries during power cuts and partitions. At the end, all machines lose power at once.
func appendAndRead(t *testing.T, args ...string) {
	c := cluster.New(t)
	c.UseRealisticNetwork()
	nodes := startServers(c, args...)
	askLeader(t, http.MethodGet, "")
	c.Disturb(cluster.PowerCuts, cluster.Partitions)
	var confirmed []string
	for i := range 30 {
		entry := fmt.Sprint("entry ", i)
		askLeader(t, http.MethodPost, entry)
		confirmed = append(confirmed, entry)
		time.Sleep(200 * time.Millisecond)
	}
	c.Calm()
	for _, n := range nodes {
		n.PowerOff()
	}
	for _, n := range nodes {
		n.Restart()
	}
	entries := askLeader(t, http.MethodGet, "")
	for _, entry := range confirmed {
		if !strings.Contains(entries, entry+"\n") {
			t.Fatalf("the leader has confirmed %q, and it is lost", entry)
		}
	}
}

// askLeader asks one server after the other until one of them is the leader, and returns its response.
func askLeader(t *testing.T, method, body string) string {
	for began := time.Now(); time.Since(began) < 5*time.Minute; time.Sleep(200 * time.Millisecond) {
		for _, name := range names {
			if response, err := ask(context.Background(), name, method, body); err == nil {
				return response
			}
		}
	}
	t.Fatal("there was no leader for five minutes")
	return ""
}

var client = http.Client{Timeout: 3 * time.Second}

func ask(ctx context.Context, server, method, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+server+":8080", strings.NewReader(body))
	if err != nil {
		return "", err
	}
	r, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err == nil && r.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", r.Status, text)
	}
	return string(text), err
}
