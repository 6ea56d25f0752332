package network

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/cluster"
)

// exits prints $WORD, and exits with the code of its argument after a second.
func exits() {
	fmt.Println(os.Getenv("WORD"))
	time.Sleep(time.Second)
	code, _ := strconv.Atoi(os.Args[1])
	os.Exit(code)
}

func TestAProgramIsRestartedWithBackoff(t *testing.T) {
	c := cluster.New(t)
	n := c.Add("a")
	n.Setenv("WORD", "first")
	n.RestartOnExit(3)
	n.StartFunc(exits, "3")
	n.Setenv("WORD", "again")
	time.Sleep(5 * time.Second) // it starts after 0, 1.1, 2.3, 3.7 and 5.5 s
	want := "first\n" + strings.Repeat("again\n", 3)
	if got := n.Output(); got != want {
		t.Fatalf("it has printed %q, want %q", got, want)
	}
	for _, stop := range []func(){n.Kill, n.PowerOff, func() { n.Signal(syscall.SIGTERM) }} {
		stop() // while it waits for its restart
		time.Sleep(time.Minute)
		if got := n.Output(); got != want {
			t.Fatalf("it was restarted after a stop: %q, want %q", got, want)
		}
		n.Restart()
		want += "again\n"
		if code := n.Wait(); code != 3 {
			t.Fatalf("its exit code is %d", code)
		}
	}
}

// greets demands a client certificate, and responds with the name in it. With an argument, it passes on the response of
// that server. It begins to listen after a while.
func greets() {
	time.Sleep(3 * time.Second)
	pair, err := tls.LoadX509KeyPair(cluster.CertFile, cluster.KeyFile)
	if err != nil {
		log.Fatal(err)
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		log.Fatal(err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: roots, ClientAuth: tls.RequireAndVerifyClientCert}
	server := http.Server{TLSConfig: config.Clone(), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.TLS.PeerCertificates[0].Subject.CommonName)
		for _, other := range os.Args[1:] {
			fmt.Fprint(w, " ", get(config, other))
		}
	})}
	log.Fatal(server.ListenAndServeTLS("", ""))
}

func get(config *tls.Config, host string) string {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	response, err := client.Get("https://" + host)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return string(text)
}

func TestNodesHaveCertificates(t *testing.T) {
	c := cluster.New(t)
	config := c.UseTLS("db.test")
	b := c.StartFunc("b", greets)
	c.StartFunc("a", greets, "b").WaitForPort(443)
	b.WaitForPort(443)
	b.SetClock(-time.Hour)
	addresses, err := net.LookupHost("a")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ host, name, want string }{
		{"a", "", "test a"}, {addresses[0], "", "test a"}, {"b", "db.test", "test"}, {"b", "a", "not a"},
	} {
		config.ServerName = test.name
		if got := get(config, test.host); !strings.HasSuffix(got, test.want) {
			t.Errorf("%s as %q: %s, want %s", test.host, test.name, got, test.want)
		}
	}
}
