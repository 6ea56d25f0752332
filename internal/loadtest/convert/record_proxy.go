package convert

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// proxy forwards the requests of a Recorder to its service, and to no other host.
type proxy struct {
	*Recorder
	transport http.RoundTripper
}

// newTransport returns a transport that ignores the environment's proxy. It asks for gzip itself, and decompresses it.
func newTransport() *http.Transport {
	return &http.Transport{ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Minute}
}

// ServeHTTP implements http.Handler.
func (p proxy) ServeHTTP(w http.ResponseWriter, in *http.Request) {
	if status, reason := p.refusal(in); status != 0 {
		http.Error(w, "windtunnel: "+reason, status)
		return
	}
	var e entry
	e.Started.Time = time.Now()
	// Reading one byte more than the limit shows whether a body is too long. The rest of it is forwarded without being
	// kept.
	body, err := io.ReadAll(io.LimitReader(in.Body, maxRecordedBodies+1))
	if err != nil {
		http.Error(w, "windtunnel: "+err.Error(), http.StatusBadRequest)
		return
	}
	e.Request.PostData.Text = string(body)
	in.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body), in.Body))
	own := "http://" + in.Host // the proxy's origin, as the client sees it
	forwarder := httputil.ReverseProxy{
		Transport: p.transport, ErrorLog: log.New(io.Discard, "", 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			p.rewriteRequest(r, own)
			e.Request.Method, e.Request.URL = r.Out.Method, r.Out.URL.String()
			e.Request.Headers = headersOf(r.Out.Header)
			r.Out.Header.Add("Via", p.via())
			if p.keepHost.Load() {
				restoreHost(r)
			}
		},
		ModifyResponse: func(response *http.Response) error {
			// A service whose base URL is the proxy's address redirects each request that has another Host header. To
			// end that loop, the proxy forwards the client's Host from now on.
			isLoop := redirectsToItself(in, response) && response.Request.Host != in.Host
			if isLoop {
				p.keepHost.Store(true)
				response.StatusCode = http.StatusTemporaryRedirect // a browser would cache a permanent redirect
			}
			replaceOrigin(response.Header, "Location", own, p.origin())
			if !isLoop || len(response.Cookies()) > 0 {
				p.keep(e, response)
			}
			p.rewriteResponse(response.Header, own)
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			p.leaveOut(noResponse)
			p.printf("      no response to %s %s: %v", in.Method, e.shownPath(), err)
			http.Error(w, fmt.Sprintf("windtunnel: no response from %s: %v", p.origin(), err), http.StatusBadGateway)
		},
	}
	forwarder.ServeHTTP(w, in)
}

// via identifies this proxy in the requests that it forwards.
func (p proxy) via() string { return "1.1 " + p.listener.Addr().String() + " (windtunnel)" }

// refusal returns why a request is not forwarded, or the status 0. It prevents DNS rebinding: a page of another site
// that resolves its own name to this machine must not reach the service.
func (p proxy) refusal(in *http.Request) (status int, reason string) {
	name := (&url.URL{Host: in.Host}).Hostname()
	isLocal := net.ParseIP(name).IsLoopback() || name == "localhost" || strings.HasSuffix(name, ".localhost")
	switch {
	case slices.Contains(in.Header.Values("Via"), p.via()):
		return http.StatusLoopDetected, "the service's address is that of this proxy"
	case in.Method == http.MethodConnect || in.URL.IsAbs() && !strings.EqualFold(in.Host, p.target.Host),
		!isLocal && !strings.EqualFold(in.Host, p.target.Host):
		return http.StatusForbidden, "this proxy forwards only to " + p.origin() + ": send requests to " + p.URL()
	}
	return 0, ""
}

// rewriteRequest makes a request look as if its client had used the service's own URL.
func (p proxy) rewriteRequest(r *httputil.ProxyRequest, own string) {
	out := r.Out
	out.URL.Scheme, out.URL.Host, out.URL.RawQuery, out.Host = p.target.Scheme, p.target.Host, r.In.URL.RawQuery, ""
	for _, name := range []string{"Origin", "Referer"} {
		replaceOrigin(out.Header, name, own, p.origin())
	}
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
		if values := r.In.Header[name]; values != nil { // ReverseProxy has removed these headers from out.
			out.Header[name] = values
		}
	}
	out.Header.Del("Accept-Encoding")
	out.Header.Del("Expect")
	if out.Method == http.MethodGet { // A 304 response would have no body to take values from.
		out.Header.Del("If-None-Match")
		out.Header.Del("If-Modified-Since")
	}
}

// redirectsToItself reports whether a service redirects the client to the same URL of the proxy that the client has
// just requested.
func redirectsToItself(in *http.Request, response *http.Response) bool {
	return in.Method == http.MethodGet && response.StatusCode/100 == 3 && !in.URL.IsAbs() &&
		response.Header.Get("Location") == "http://"+in.Host+in.URL.RequestURI()
}

// restoreHost lets the service see the address that the client has used.
func restoreHost(r *httputil.ProxyRequest) {
	r.Out.Host = r.In.Host
	for _, name := range []string{"Origin", "Referer"} {
		if values := r.In.Header[name]; values != nil {
			r.Out.Header[name] = values
		}
	}
}

var (
	cookieDomain = regexp.MustCompile(`(?i);\s*domain=[^;]*`)
	cookieSecure = regexp.MustCompile(`(?i);\s*secure\s*(;|$)`)
	// needsSecure matches the cookies that browsers refuse without the attribute Secure. On loopback, browsers accept
	// Secure even without TLS.
	needsSecure = regexp.MustCompile(`(?i)^__(secure|host)-|;\s*samesite=none`)
)

// rewriteResponse rewrites the headers of a response so that the client keeps using the proxy, and sends its cookies to
// the proxy.
func (p proxy) rewriteResponse(header http.Header, own string) {
	for _, name := range []string{"Location", "Content-Location", "Access-Control-Allow-Origin"} {
		replaceOrigin(header, name, p.origin(), own)
	}
	for i, cookie := range header["Set-Cookie"] {
		if !needsSecure.MatchString(cookie) {
			cookie = cookieSecure.ReplaceAllString(cookie, "$1")
		}
		header["Set-Cookie"][i] = cookieDomain.ReplaceAllString(cookie, "")
	}
}

func replaceOrigin(header http.Header, name, old, origin string) {
	rest, has := strings.CutPrefix(header.Get(name), old)
	if has && (rest == "" || strings.IndexAny(rest, "/?#") == 0) {
		header.Set(name, origin+rest)
	}
}

// keep records a request before the client has its response, so that no later request can overtake it. The body is
// copied while the client reads it.
func (p proxy) keep(e entry, response *http.Response) {
	kind := response.Header.Get("Content-Type")
	if response.StatusCode == http.StatusSwitchingProtocols || strings.HasPrefix(kind, "text/event-stream") {
		p.leaveOut(reasonStream)
		return
	}
	e.Time = float64(time.Since(e.Started.Time).Milliseconds())
	e.Response.Status, e.Response.Headers = response.StatusCode, headersOf(response.Header)
	e.Response.Content.MimeType = kind
	if content := p.add(e); content != nil {
		response.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(response.Body, content), response.Body}
	}
}

// headersOf returns the headers in the order of their names.
func headersOf(header http.Header) (all []recordedHeader) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		for _, value := range header[name] {
			all = append(all, recordedHeader{name, value})
		}
	}
	return all
}
