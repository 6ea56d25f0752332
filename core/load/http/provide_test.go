package http

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// provided runs a short load with several requests at once, and returns the provided values by name. A provided value
// is a part of a response that the load extracts and passes on; see load.Provide.
func provided(t *testing.T, url string, provides ...load.Provide) map[string]string {
	t.Helper()
	var (
		mu    sync.Mutex
		found = map[string]string{}
	)
	a := assignment(url, 2000, 50*time.Millisecond)
	a.Target.Provide = provides
	a.Provided = func(v load.Value) {
		mu.Lock()
		defer mu.Unlock()
		require.NotContains(t, found, v.Name, "the value was provided twice")
		found[v.Name] = v.Value
	}
	b := &callRecorder{}
	require.NoError(t, run(t, t.Context(), a, b))
	require.Len(t, b.samples, 100)
	return found
}

func TestWhatAJSONPointerFindsIsProvided(t *testing.T) {
	const body = `{"user": {"token": "t0k", "id": 12345678901234567890, "a/b": {"~": "odd"}},
		"list": ["zero", {"on": true}], "none": null, "": "empty", "rate": 1.50}`
	url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	for pointer, want := range map[string]string{
		"/user/token": "t0k", "/user/id": "12345678901234567890", "/user/a~1b/~0": "odd", "/list/0": "zero",
		"/list/1/on": "true", "/": "empty", "/rate": "1.50", "/none": "null", "/list": `["zero",{"on":true}]`,
	} {
		require.Equal(t, map[string]string{"v": want},
			provided(t, url, load.Provide{Name: "v", Pointer: pointer}),
			pointer)
	}
	for _, pointer := range []string{
		"/list/2", "/list/00", "/list/-", "/list/-1", "/user/token/x", "/nobody",
	} {
		require.Empty(t, provided(t, url, load.Provide{Name: "v", Pointer: pointer}), pointer)
	}
}

func TestTheFirstResponseThatHasAValueProvidesIt(t *testing.T) {
	var count atomic.Int64
	url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		switch n := count.Add(1); {
		case n <= 20: // has the header, but is not OK
			w.Header().Set("X-Session", "refused")
			w.WriteHeader(http.StatusForbidden)
		case n <= 40: // is OK, but has no header, and its body is not valid JSON
			_, _ = io.WriteString(w, `{"token": "broken`)
		default:
			w.Header().Set("X-Session", "s1")
			w.Header().Set("X-Bytes", "\xff")
			_, _ = io.WriteString(w, `{"token": "t1"}`)
		}
	})
	require.Equal(t, map[string]string{"session": "s1", "token": "t1"}, provided(t, url,
		load.Provide{Name: "session", Header: "x-session"}, load.Provide{Name: "token", Pointer: "/token"},
		load.Provide{Name: "other", Header: "X-Other"}, load.Provide{Name: "bytes", Header: "X-Bytes"}))
}

func TestValuesThatAreTooLongOrInInvalidJSONAreNotProvided(t *testing.T) {
	for name, c := range map[string]struct {
		token, after string // the JSON value, and the text that follows the JSON object in the body
		want         map[string]string
	}{
		"longest value": {strings.Repeat("x", load.MaxValue), "", map[string]string{
			"v": strings.Repeat("x", load.MaxValue), "h": "there",
		}},
		"value too long":   {strings.Repeat("x", load.MaxValue+1), "", map[string]string{"h": "there"}},
		"body too long":    {"x", strings.Repeat(" ", maxSearched), map[string]string{"h": "there"}},
		"two values":       {"x", "{}", map[string]string{"h": "there"}},
		"trailing garbage": {"x", "\xff", map[string]string{"h": "there"}},
	} {
		t.Run(name, func(t *testing.T) {
			url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("X-There", "there")
				_, _ = fmt.Fprintf(w, `{"token": %q}%s`, c.token, c.after)
			})
			require.Equal(t, c.want, provided(t, url,
				load.Provide{Name: "v", Pointer: "/token"}, load.Provide{Name: "h", Header: "X-There"}))
		})
	}
}

func TestValuesAreFoundInCompressedResponses(t *testing.T) {
	const body = `{"token": "t1"}`
	compress := map[string]func(io.Writer) io.WriteCloser{
		"gzip":    func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) },
		"deflate": func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) },
		"no header": func(w io.Writer) io.WriteCloser {
			encoder, _ := flate.NewWriter(w, flate.DefaultCompression)
			return encoder
		},
		"br": func(w io.Writer) io.WriteCloser { return brotli.NewWriter(w) },
		"zstd": func(w io.Writer) io.WriteCloser {
			encoder, _ := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1))
			return encoder
		},
	}
	encoded := func(text, encoding string) string {
		var out bytes.Buffer
		w := compress[encoding](&out)
		_, _ = io.WriteString(w, text)
		require.NoError(t, w.Close())
		return out.String()
	}
	for encoding, answer := range map[string]string{
		"Deflate": encoded(body, "no header"),
		"gzip":    encoded(body, "gzip"), "GZIP": encoded(body, "gzip"), "deflate": encoded(body, "deflate"),
		"br": encoded(body, "br"), "zstd": encoded(body, "zstd"), "identity": body,
		"deflate, br": encoded(encoded(body, "deflate"), "br"),
	} {
		url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Encoding", encoding)
			_, _ = io.WriteString(w, answer)
		})
		require.Equal(t, map[string]string{"token": "t1"},
			provided(t, url, load.Provide{Name: "token", Pointer: "/token"}), encoding)
	}
	// A body that expands beyond MaxKept is not decoded.
	bomb := strings.Repeat(encoded(strings.Repeat(" ", MaxKept/64), "gzip"), 64) + encoded(body, "gzip")
	require.Nil(t, new(response("gzip", []byte(bomb), true)).Decoded())
	for encoding, answer := range map[string]string{"br": "no brotli", "compress": body} {
		url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Encoding", encoding)
			_, _ = io.WriteString(w, answer)
		})
		require.Empty(t, provided(t, url, load.Provide{Name: "token", Pointer: "/token"}), encoding)
	}
}

func TestAllCookiesOfAResponseAreProvidedAsARequestSendsThem(t *testing.T) {
	url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Add("Set-Cookie", "sid=a/b==; Path=/; HttpOnly")
		w.Header().Add("Set-Cookie", `csrf="2"; Path=/`)
		w.Header().Add("Set-Cookie", "old=; Max-Age=0")
		w.Header().Add("Set-Cookie", "earlier=x; Expires=Thu, 01 Jan 1970 00:00:00 GMT")
		w.Header().Add("Set-Cookie", "yesterday=; Expires="+time.Now().Add(-24*time.Hour).UTC().Format(http.TimeFormat))
	})
	require.Equal(t, map[string]string{"c": `sid=a/b==; csrf="2"`},
		provided(t, url, load.Provide{Name: "c", Header: "set-cookie"}))
}

// A login usually responds with a redirect that sets the cookie.
func TestCookiesOfRedirectsAreProvided(t *testing.T) {
	url, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/login" {
			w.Header().Add("Set-Cookie", "sid=1; Path=/")
			w.Header().Add("Set-Cookie", "csrf=old; Path=/")
			w.Header().Add("Set-Cookie", "visit=1; Path=/")
			http.Redirect(w, r, "/home", http.StatusSeeOther)
			return
		}
		w.Header().Add("Set-Cookie", "csrf=new; Path=/")
		w.Header().Add("Set-Cookie", "visit=deleted; Path=/; Max-Age=0")
	})
	for _, withJar := range []bool{false, true} {
		s := clientFor(t, url+"/login", func(target *load.Target) { target.Redirects = 1 })
		call := Call{Request: s.request}
		if withJar {
			call.Jar, _ = cookiejar.New(nil)
		}
		extractor, err := NewExtractor([]load.Provide{
			{Name: "id", Cookie: "sid"}, {Name: "token", Cookie: "csrf"}, {Name: "visit", Cookie: "visit"},
			{Name: "all", Header: "Set-Cookie"},
		})
		require.NoError(t, err)
		require.Equal(t, []load.Value{{Name: "id", Value: "1"}, {Name: "token", Value: "new"},
			{Name: "all", Value: "sid=1; csrf=new"}}, extractor.From(s.client.Do(call)))
	}
}

// Decoding a response can take long, and must not block the search of other responses.
func TestResponsesAreSearchedWithoutTheLock(t *testing.T) {
	a := assignment("http://127.0.0.1/", 1, time.Second)
	a.Target.Provide = []load.Provide{{Name: "token", Pointer: "/token"}}
	a.Provided = func(v load.Value) { require.Fail(t, "provided", "%+v", v) }
	p := newProvider(a)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.extract(&Answer{Body: []byte(`{"id": 1}`), Whole: true}) // does not return if it needs the lock
}

func TestAnExtractorNeedsResponseHeadersOnlyForHeadersAndCookies(t *testing.T) {
	for provided, want := range map[load.Provide]bool{
		{Header: "Location"}: true, {Cookie: "id"}: true, {Pointer: "/a"}: false, {Path: "$.a"}: false,
		{Pattern: "a"}: false,
	} {
		e, err := NewExtractor([]load.Provide{{Pointer: "/first"}, provided})
		require.NoError(t, err)
		require.Equal(t, want, e.NeedsHeader(), "%+v", provided)
	}
}
