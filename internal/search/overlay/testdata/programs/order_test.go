package programs

import (
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"
)

// The order in which goroutines run, random numbers, maps, addresses, time and connections all take part in this test.
func TestOrder(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(time.Duration(rand.Intn(5000)) * time.Microsecond)
		fmt.Fprint(w, r.URL.Path)
	}))
	defer server.Close()
	var mu sync.Mutex
	seen := map[*int]string{}
	var running sync.WaitGroup
	for i := range 20 {
		running.Go(func() {
			response, err := http.Get(fmt.Sprintf("%s/%d", server.URL, i))
			if err != nil {
				t.Error(err)
				return
			}
			defer response.Body.Close()
			body, err := io.ReadAll(response.Body)
			if err != nil {
				t.Error(err)
			}
			mu.Lock()
			defer mu.Unlock()
			seen[new(int)] = string(body)
		})
	}
	running.Wait()
	for _, path := range seen {
		connection, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(path, err)
		}
		connection.Close()
		time.Sleep(time.Duration(len(path)) * time.Millisecond)
	}
}
