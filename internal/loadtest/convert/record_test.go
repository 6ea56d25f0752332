package convert

import (
	"bufio"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// startRecorder returns a recorder of a service, and the function that ends it.
func startRecorder(t *testing.T, service string, options HAROptions) (*Recorder, func() (*File, error)) {
	r, err := NewRecorder(service, "", options, io.Discard)
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var file *File
	done := make(chan error, 1)
	go func() {
		var err error
		file, err = r.Record(ctx, ctx)
		done <- err
	}()
	return r, func() (*File, error) {
		stop()
		err := <-done
		return file, err
	}
}

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// exchange sends a raw request to a recorder, and returns the response. head has the method and the target in its first
// line, and then one header per line.
func exchange(t *testing.T, r *Recorder, head, body string) *http.Response {
	conn, err := net.Dial("tcp", r.listener.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	first, headers, _ := strings.Cut(head+"\n", "\n")
	if !strings.Contains(headers, "Host: ") {
		headers += "Host: " + r.listener.Addr().String() + "\n"
	}
	_, err = fmt.Fprintf(conn, "%s HTTP/1.1\r\n%sContent-Length: %d\r\n\r\n%s", first,
		strings.ReplaceAll(headers, "\n", "\r\n"), len(body), body)
	require.NoError(t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	return response
}

func bodyText(t *testing.T, response *http.Response) string {
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return string(text)
}

func TestClientAndServiceSeeTheirOwnAddresses(t *testing.T) {
	service := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", "http://"+r.Host+"/next")
		w.Header().Set("Set-Cookie", "sid=1; Domain=shop.example; Secure; Path=/")
		w.Header().Set("Content-Encoding", "gzip")
		packed := gzip.NewWriter(w)
		fmt.Fprintf(packed, `{"id": 3, "saw": "%s %s %s"}`, r.Host, r.Header.Get("Origin"), r.URL.RequestURI())
		packed.Close()
	})
	r, stop := startRecorder(t, service, HAROptions{})
	response := exchange(t, r, "POST /orders?a=%2F;b\nAccept-Encoding: br\nOrigin: "+r.URL(), "")
	require.Equal(t, r.URL()+"/next", response.Header.Get("Location"))
	require.Equal(t, "sid=1; Path=/", response.Header.Get("Set-Cookie"))
	require.Contains(t, bodyText(t, response), strings.TrimPrefix(service, "http://")+" "+service+" /orders?a=%2F;b")
	bodyText(t, exchange(t, r, "GET /orders/3", ""))
	file, err := stop()
	require.NoError(t, err)
	require.Equal(t, service+"/orders/${order_id}", parse(t, file).Spec.Workflows[0].Target.Requests()[1].URL)
	require.NotContains(t, string(file.Text), r.listener.Addr().String())
}

func TestTheProxyForwardsOnlyToItsService(t *testing.T) {
	service := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("a request was forwarded") })
	other := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("another server was asked") })
	r, stop := startRecorder(t, service, HAROptions{})
	for _, head := range []string{
		"GET " + other + "/", "CONNECT " + strings.TrimPrefix(other, "http://"), "GET /\nHost: other.example",
	} {
		response := exchange(t, r, head, "")
		require.Equal(t, http.StatusForbidden, response.StatusCode, head)
		require.Contains(t, bodyText(t, response), "forwards only to "+service)
	}
	_, err := stop()
	require.ErrorContains(t, err, "no request is recorded")
}

func TestAProxyOfItselfDoesNotLoop(t *testing.T) {
	r, err := NewRecorder("http://127.0.0.1", "", HAROptions{}, io.Discard)
	require.NoError(t, err)
	r.target.Host = r.listener.Addr().String()
	transport := newTransport()
	server := &httptest.Server{Listener: r.listener, Config: &http.Server{Handler: proxy{r, transport}}}
	server.Start()
	defer server.Close()
	require.Contains(t, bodyText(t, exchange(t, r, "GET /", "")), "the service's address is that of this proxy")
}

func TestMistakesAreRefusedBeforeARecording(t *testing.T) {
	// Each case has the service's URL, the address to listen on, the target option, and a part of the expected error.
	for _, c := range [][4]string{
		{"127.0.0.1:80", "", "", "starts with http://"},
		{"http://ann:pw@127.0.0.1", "", "", "let the client send them"},
		{"http://127.0.0.1", "0.0.0.0:0", "", "must be a loopback address"},
		{"http://127.0.0.1", "8081", "", "such as 127.0.0.1:8081"},
		{"http://127.0.0.1", "", "shop", "--target"},
	} {
		_, err := NewRecorder(c[0], c[1], HAROptions{Target: c[2]}, io.Discard)
		require.ErrorContains(t, err, c[3])
	}
}

func TestUnrecordedRequestsAreForwardedAndListed(t *testing.T) {
	service := serve(t, func(w http.ResponseWriter, r *http.Request) {
		size, _ := io.Copy(io.Discard, r.Body)
		switch r.URL.Path {
		case "/broken":
			panic(http.ErrAbortHandler)
		case "/events":
			w.Header().Set("Content-Type", "text/event-stream")
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		default:
			fmt.Fprint(w, size, strings.Repeat(" ", int(size)))
		}
	})
	r, stop := startRecorder(t, service, HAROptions{NoStatic: true})
	const large = 2 << 20
	require.Contains(t, bodyText(t, exchange(t, r, "POST /broken", "")), "no response from "+service)
	require.Equal(t, fmt.Sprint(large, strings.Repeat(" ", large)),
		bodyText(t, exchange(t, r, "POST /large", strings.Repeat("x", large))))
	events := exchange(t, r, "GET /events", "")
	bodyText(t, exchange(t, r, "GET /a.css", ""))
	for range load.MaxSteps {
		response := exchange(t, r, "GET /\nConnection: close", "")
		require.Equal(t, "0", bodyText(t, response))
	}
	file, err := stop()
	require.NoError(t, err)
	_ = events.Body.Close() // The proxy has ended the stream.
	require.Len(t, parse(t, file).Spec.Workflows[0].Target.Iteration.Steps, load.MaxSteps)
	// Each of these texts is a reason for leaving a request out of the job file.
	for _, note := range []string{noResponse, forStatic, reasonStream, beyondSteps} {
		requireNote(t, file, "Left out: 1 requests "+note)
	}
	requireNote(t, file, "not taken over: the body")
}

func TestAServiceWhoseBaseURLIsTheProxySeesThatHost(t *testing.T) {
	service := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if base := r.Header.Get("X-Base"); "http://"+r.Host != base {
			http.Redirect(w, r, base+r.URL.Path, http.StatusMovedPermanently)
			return
		}
		fmt.Fprint(w, r.Header.Get("Origin"))
	})
	r, stop := startRecorder(t, service, HAROptions{})
	head := "GET /home\nX-Base: " + r.URL() + "\nOrigin: " + r.URL()
	first := exchange(t, r, head, "")
	bodyText(t, first)
	require.Equal(t, http.StatusTemporaryRedirect, first.StatusCode)
	require.Equal(t, r.URL()+"/home", first.Header.Get("Location"))
	require.Equal(t, r.URL(), bodyText(t, exchange(t, r, head, "")))
	file, err := stop()
	require.NoError(t, err)
	requests := parse(t, file).Spec.Workflows[0].Target.Requests()
	require.Len(t, requests, 1)
	require.Equal(t, service+"/home", requests[0].URL)
}
