package bugs

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"
)

func (c *counter) ServeHTTP(http.ResponseWriter, *http.Request) { c.add() }

func get(client *http.Client, address string) error {
	response, err := client.Get(address)
	if err == nil {
		io.ReadAll(response.Body)
		response.Body.Close()
	}
	return err
}

func TestHTTP(t *testing.T) {
	var c counter
	server := httptest.NewServer(&c)
	defer server.Close()
	twice(func() { get(http.DefaultClient, server.URL) })
	if c.get() != 2 {
		t.Error("an update is lost")
	}
}

func TestHTTP2(t *testing.T) {
	var c counter
	server := httptest.NewUnstartedServer(&c)
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	get(server.Client(), server.URL)
	twice(func() { get(server.Client(), server.URL) })
	if c.get() != 3 {
		t.Error("an update is lost")
	}
}

func TestHTTPProxy(t *testing.T) {
	var c counter
	server := httptest.NewServer(&c)
	defer server.Close()
	target, _ := url.Parse(server.URL)
	proxy := httptest.NewServer(httputil.NewSingleHostReverseProxy(target))
	defer proxy.Close()
	twice(func() { get(&http.Client{Timeout: time.Hour}, proxy.URL) })
	if c.get() != 2 {
		t.Error("an update is lost")
	}
}

func TestHTTPCountsAfterTheResponse(t *testing.T) {
	var c counter
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { go c.add() }))
	defer server.Close()
	get(server.Client(), server.URL)
	if c.get() != 1 {
		t.Error("the request is not counted")
	}
}

func TestHTTPListensLate(t *testing.T) {
	free, _ := net.Listen("tcp", "127.0.0.1:0")
	free.Close()
	server := &http.Server{Addr: free.Addr().String(), Handler: &counter{}}
	defer server.Close()
	go server.ListenAndServe()
	time.Sleep(time.Millisecond)
	if get(http.DefaultClient, "http://"+server.Addr) != nil {
		t.Error("nobody listens")
	}
}
