package kept

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

func TestCountsEveryCall(t *testing.T) {
	var calls atomic.Int32
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() { calls.Store(calls.Load() + 1) })
	}
	wg.Wait()
	if n := calls.Load(); n != 2 {
		t.Errorf("counted %d calls, want 2", n)
	}
}

// serve counts requests in a file, which it never syncs.
func serve() {
	http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		marks, _ := os.ReadFile("marks")
		os.WriteFile("marks", append(marks, '.'), 0o600)
		fmt.Fprint(w, len(marks)+1)
	}))
}

func TestCountSurvivesFaults(t *testing.T) {
	c := cluster.New(t)
	c.StartFunc("counter", serve)
	time.Sleep(time.Second)
	c.Disturb(cluster.PowerCuts)
	client, last := http.Client{Timeout: time.Second}, 0
	for range 20 {
		time.Sleep(time.Second)
		response, err := client.Get("http://counter")
		if err != nil {
			continue
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		count := 0
		if _, bad := fmt.Sscan(string(text), &count); err != nil || bad != nil {
			continue
		}
		if count <= last {
			t.Fatal("the count went back")
		}
		last = count
	}
}
