package http

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

func TestRedirectsAreFollowedUpToTheConfiguredLimit(t *testing.T) {
	url, received := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/end":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "/2":
			http.Redirect(w, r, "end", http.StatusFound)
		case "/elsewhere":
			http.Redirect(w, r, "http://other.test/", http.StatusFound)
		case "/nowhere":
			w.WriteHeader(http.StatusFound)
		default:
			http.Redirect(w, r, "/2?q=red shoes", http.StatusMovedPermanently)
		}
	})
	for _, c := range []struct {
		path      string
		redirects uint32
		followed  uint64
		outcome   stats.Outcome
		cause     string
	}{
		{"/", 0, 0, stats.OK, "status 301"},
		{"/", 1, 1, stats.Failed, causeTooManyHops},
		{"/", 2, 2, stats.Failed, "status 503"},
		{"/", 20, 2, stats.Failed, "status 503"},
		{"/elsewhere", 5, 0, stats.Failed, causeOtherHost},
		{"/nowhere", 5, 0, stats.Failed, causeNoLocation},
	} {
		received.Store(0)
		a := assignment(url+c.path, 1000, 10*time.Millisecond)
		a.Target.Redirects = c.redirects
		b := &callRecorder{}
		require.NoError(t, run(t, t.Context(), a, b))
		require.Equal(t, map[string]uint64{c.cause: 10}, causes(b), "%+v", c)
		require.Equal(t, 10, b.outcomes()[c.outcome], "%+v", c)
		sum := tallyOf(b).Counts
		require.Equal(t, 10*c.followed, sum.Followed, "%+v", c)
		require.EqualValues(t, received.Load(), sum.Sent()+sum.Followed, "%+v", c)
	}
}

// The first request got a response, so the arrival was sent; how it would have ended is not known.
func TestAStopBetweenRedirectsIsAnInterruption(t *testing.T) {
	url, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		http.Redirect(w, r, "/next", http.StatusFound)
	})
	s := testClient(t, url)
	s.request.target.Redirects = 1
	ctx, stop := context.WithCancel(t.Context())
	dial := s.client.Dial
	s.client.ctx = ctx
	s.client.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		s.client.Dial = func(context.Context, string, string) (net.Conn, error) {
			stop()
			return nil, context.Canceled
		}
		return dial(ctx, network, address)
	}
	sample := s.exchange()
	require.Equal(t, load.CauseStopped, sample.Cause)
	require.Equal(t, stats.Interrupted, sample.Outcome)
}

// The load generator runs out of sockets after the first request of an arrival: that is no failure of the target.
func TestRunningOutOfSocketsBetweenRedirectsCountsAsNotSent(t *testing.T) {
	url, received := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close")
		http.Redirect(w, r, "/next", http.StatusFound)
	})
	s := testClient(t, url)
	s.request.target.Redirects = 5
	dial, hops := s.client.Dial, 0
	s.client.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		hops++
		if hops > 2 {
			return nil, dialError(syscall.EMFILE)
		}
		return dial(ctx, network, address)
	}
	sample := s.exchange()
	require.Equal(t, stats.NotSent, sample.Outcome)
	require.Equal(t, stats.NoResources, sample.Reason)
	require.Equal(t, load.CauseNoFiles, sample.Cause)
	require.EqualValues(t, received.Load(), sample.Followed, "the target received Sent + Followed requests")
}

func TestUnicodeAndPunycodeNamesAreTheSameHost(t *testing.T) {
	const unicode, ascii = "http://bücher.test/", "http://xn--bcher-kva.test/"
	for from, to := range map[string]string{unicode: ascii, ascii: unicode} {
		r, err := NewRequest(load.Target{Method: "GET", URL: from, Redirects: 1})
		require.NoError(t, err)
		next, f := r.redirected(http.Header{"Location": {to + "next"}}, http.StatusFound, 0)
		require.Nil(t, f, from)
		require.Equal(t, r.address, next.address)
	}
}

// requestLog is what a server received.
type requestLog struct {
	mu    sync.Mutex
	lines []string
}

func (s *requestLog) add(r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lines = append(s.lines, strings.TrimSpace(strings.Join([]string{
		r.Method, r.Host, r.URL.RequestURI(), r.Header.Get("Content-Type"), r.Header.Get("Cookie"), string(body),
	}, " ")))
}

func TestARedirectedRequestIsWhatABrowserSends(t *testing.T) {
	for status, want := range map[int]string{
		301: "GET h /next  a=1; s=2", 302: "GET h /next  a=1; s=2", 303: "GET h /next  a=1; s=2",
		307: "POST h /next text/plain a=1; s=2 body", 308: "POST h /next text/plain a=1; s=2 body",
	} {
		var got requestLog
		target, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
			got.add(r)
			if r.URL.Path != "/next" {
				w.Header().Add("Set-Cookie", "s=2; Path=/")
				w.Header().Set("Location", "/next")
				w.WriteHeader(status)
			}
		})
		a := assignment(target, 1, time.Second)
		a.Target.Method, a.Target.Body, a.Target.Redirects = "POST", []byte("body"), 1
		a.Target.Headers = []load.Header{
			{Name: "host", Value: "h"}, {Name: "content-type", Value: "text/plain"},
			{Name: "cookie", Value: "s=1; a=1"},
		}
		b := &callRecorder{}
		require.NoError(t, run(t, t.Context(), a, b))
		require.Equal(t, []string{"POST h / text/plain s=1; a=1 body", want}, got.lines, status)
	}
}

// A login can set cookies for other paths than the path of the page to which it redirects (RFC 6265, 5.1.4).
func TestCookiesAreSentToTheirPathsInRedirects(t *testing.T) {
	for _, withJar := range []bool{false, true} {
		var got requestLog
		target, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
			got.add(r)
			switch r.URL.Path {
			case "/login/form":
				for _, cookie := range []string{
					"here=1", "root=2; Path=/", "shop=3; Path=/shop", "named=4; Path=/; Domain=shop.test",
					"old=; Path=/; Max-Age=0", "safe=5; Path=/; Secure",
				} {
					w.Header().Add("Set-Cookie", cookie)
				}
				http.Redirect(w, r, "/login/done", http.StatusSeeOther)
			case "/login/done":
				http.Redirect(w, r, "/shop/", http.StatusSeeOther)
			}
		})
		s := clientFor(t, target+"/login/form", func(target *load.Target) {
			target.Redirects = 2
			target.Headers = []load.Header{{Name: "Host", Value: "shop.test"}, {Name: "Cookie", Value: "old=0; own=0"}}
		})
		call := Call{Request: s.request}
		if withJar {
			call.Jar, _ = cookiejar.New(nil)
		}
		require.Equal(t, 200, s.client.Do(call).Status)
		require.Equal(t, []string{
			"GET shop.test /login/form  old=0; own=0",
			"GET shop.test /login/done  own=0; here=1; root=2; named=4; safe=5",
			"GET shop.test /shop/  own=0; shop=3; root=2; named=4; safe=5",
		}, got.lines)
	}
}

// The URL has the target's IP address, but the target redirects to the name in the Host header. The redirected requests
// must still go to that IP address.
func TestARedirectToTheHostOfTheHeaderStaysAtTheTarget(t *testing.T) {
	secure := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer secure.Close()
	at, err := url.Parse(secure.URL)
	require.NoError(t, err)
	var got requestLog
	target, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		got.add(r)
		switch r.URL.Path {
		case "/":
			http.Redirect(w, r, "http://shop.test/a", http.StatusFound)
		case "/a":
			http.Redirect(w, r, "https://shop.test:"+at.Port()+"/b", http.StatusFound)
		}
	})
	a := assignment(target, 1, time.Second)
	a.Target.Redirects, a.Target.Insecure = 2, true
	a.Target.Headers = []load.Header{{Name: "Host", Value: "shop.test"}}
	b := &callRecorder{}
	require.NoError(t, run(t, t.Context(), a, b))
	require.Equal(t, map[string]uint64{"status 200": 1}, causes(b))
	require.Equal(t, []string{"GET shop.test /", "GET shop.test /a"}, got.lines)
}

func TestCredentialsStayAtTheirOrigin(t *testing.T) {
	headers := []load.Header{
		{Name: "Accept", Value: "*/*"}, {Name: "authorization", Value: "Bearer t"}, {Name: "Cookie", Value: "a=1"},
		{Name: "X-Api-Key", Value: "k"},
	}
	r, err := NewRequest(load.Target{Method: "GET", URL: "https://a.test/", Redirects: 1, Headers: headers})
	require.NoError(t, err)
	for location, kept := range map[string]int{
		"/b": 4, "https://A.test:443/": 4, "http://a.test/": 1, "http://a.test:443/": 1, "https://a.test:8443/": 1,
	} {
		next, f := r.redirected(http.Header{"Location": {location}}, http.StatusFound, 0)
		require.Nil(t, f, location)
		require.Equal(t, headers[:kept], next.target.Headers, location)
	}
}

func TestALocationIsEncodedAndKeepsItsEscapes(t *testing.T) {
	r, err := NewRequest(load.Target{Method: "GET", URL: "http://a.test/", Redirects: 1})
	require.NoError(t, err)
	for location, want := range map[string]string{
		"/50%/a%2Fb%z?off=5%#%": "/50%25/a%2Fb%25z?off=5%25", "/a%2Fb/c d?e f": "/a%2Fb/c%20d?e%20f",
		"http://a.test/%2F/é\xe9": "/%2F/%C3%A9%E9", "//a.test/%3F|{x}\\": "/%3F%7C%7Bx%7D%5C",
		"a%2Fb/../10:30": "/10:30", "10:30": "/10:30", "?a=%2B+": "/?a=%2B+",
	} {
		next, f := r.redirected(http.Header{"Location": {location}}, http.StatusFound, 0)
		require.Nil(t, f, location)
		require.Equal(t, want, next.url.RequestURI())
	}
}

func TestCookiesAreSentBackAsTheyWereSet(t *testing.T) {
	cookies := []string{"a=reader,writer", "b=two words", `c="quoted"`, `d={"id":"\1"}`, "e=é", "f[0]=", `g="`}
	var got requestLog
	target, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			got.add(r)
			return
		}
		w.Header()["Set-Cookie"] = append([]string{"no value", "=no name"}, cookies...)
		http.Redirect(w, r, "/next", http.StatusFound)
	})
	s := clientFor(t, target, func(target *load.Target) { target.Redirects = 1 })
	require.Equal(t, 200, s.exchange().Status)
	_, sent, _ := strings.Cut(got.lines[0], "/next  ")
	require.Equal(t, strings.Join(cookies, "; "), sent)
}
