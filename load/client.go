package load

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	loadhttp "github.com/windtunnel/windtunnel/core/load/http"
)

// defaultRedirects is how many redirects User.HTTP follows unless the workflow has a number. It is net/http's.
const defaultRedirects = 9

// settings apply the keys under http of a workflow to User.HTTP. Package jobfile warns of the keys that are not
// applied.
type settings struct {
	target      load.Target
	origin      string // of the target; only its requests get the workflow's headers
	checks      checks
	connections *http.Transport
}

// newSettings returns the settings of a valid target, for a maximum of iterations in flight.
func newSettings(t load.Target, inFlight int) *settings {
	s := &settings{target: t, checks: newChecks(t.Checks), connections: newTransport(t, inFlight)}
	if u, err := url.Parse(t.URL); err == nil {
		s.origin = originOf(u)
	}
	s.target.Headers = slices.DeleteFunc(slices.Clone(t.Headers), func(h load.Header) bool {
		// net/http asks for gzip itself, and decompresses the response only then. The workflow's body is not sent.
		return strings.EqualFold(h.Name, "Accept-Encoding") && strings.Contains(h.Value, "gzip") ||
			strings.EqualFold(h.Name, "Content-Type") && len(t.Body) > 0
	})
	return s
}

func newTransport(t load.Target, inFlight int) *http.Transport {
	transport := &http.Transport{
		Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: inFlight, MaxConnsPerHost: int(t.Connections),
		DisableKeepAlives: t.NoKeepAlive, TLSClientConfig: newTLSConfig(t), Protocols: &http.Protocols{},
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, t.ConnectTo(address))
		},
	}
	transport.Protocols.SetHTTP1(t.Version != load.HTTP2)
	transport.Protocols.SetHTTP2(t.Version != load.HTTP1)
	transport.Protocols.SetUnencryptedHTTP2(t.Version == load.HTTP2)
	if proxy, err := url.Parse(t.Proxy); err == nil && t.Proxy != "" {
		transport.Proxy = http.ProxyURL(proxy)
	}
	return transport
}

func newTLSConfig(t load.Target) *tls.Config {
	config := &tls.Config{InsecureSkipVerify: t.Insecure}
	if own, err := t.KeyPair(); err == nil {
		config.Certificates = []tls.Certificate{own}
	}
	if len(t.CA) > 0 {
		system, _ := x509.SystemCertPool() // nil on a system without certificates
		config.RootCAs = cmp.Or(system, x509.NewCertPool())
		config.RootCAs.AppendCertsFromPEM(t.CA)
	}
	return config
}

// headersOf returns the workflow's headers with the values of an iteration. In a workflow without a data file or values
// of its own, the gate has replaced all placeholders.
func (s *settings) headersOf(user *User) []load.Header {
	iteration := s.target.Iteration
	if iteration == nil || len(s.target.Headers) == 0 {
		return s.target.Headers
	}
	values := slices.Clip(iteration.Values)
	lookup := func(name string) (load.Value, bool) {
		if user.row != nil {
			if value, ok := user.row.Value(name); ok {
				return load.Value{Value: value}, true
			}
		}
		if i := slices.IndexFunc(values, func(v load.Value) bool { return v.Name == name }); i >= 0 {
			return values[i], true
		}
		return load.Value{}, false
	}
	for _, v := range iteration.Defined {
		value, _ := v.Define(lookup) // the gate has refused a job with a placeholder that has no value
		values = append(values, value)
	}
	filled, _ := load.Target{Headers: s.target.Headers}.FillStep(lookup)
	return filled.Headers
}

// addHeaders adds the headers that a request to the target lacks. It does not change the request's map.
func (s *settings) addHeaders(r *http.Request, headers []load.Header) {
	if len(headers) == 0 || originOf(r.URL) != s.origin {
		return
	}
	own := r.Header
	r.Header = make(http.Header, len(own)+len(headers))
	for _, h := range headers {
		if !strings.EqualFold(h.Name, "Host") {
			r.Header.Add(h.Name, h.Value)
		} else if r.Host == "" || r.Host == r.URL.Host {
			r.Host = h.Value
		}
	}
	maps.Copy(r.Header, own)
}

// newClient returns a User.HTTP.
func (s *settings) newClient(transport http.RoundTripper, jar http.CookieJar) *http.Client {
	return &http.Client{Transport: transport, Jar: jar, CheckRedirect: s.checkRedirect}
}

// checkRedirect applies the workflow's limits, and keeps credentials at their origin. net/http would take them to
// another port, and from https to http.
func (s *settings) checkRedirect(next *http.Request, via []*http.Request) error {
	if most := int(cmp.Or(s.target.Redirects, defaultRedirects)); len(via) > most {
		return fmt.Errorf("stopped after %d redirects", len(via))
	}
	isNext := func(host string) bool { return strings.EqualFold(host, next.URL.Hostname()) }
	if hosts := s.target.RedirectHosts; len(hosts) > 0 && !isNext(via[0].URL.Hostname()) &&
		!slices.ContainsFunc(hosts, isNext) {
		return fmt.Errorf("redirect to %s, which is not in redirect_hosts", next.URL.Hostname())
	}
	if slices.ContainsFunc(via, func(r *http.Request) bool { return originOf(r.URL) != originOf(next.URL) }) {
		maps.DeleteFunc(next.Header, func(name string, _ []string) bool {
			return load.Header{Name: name}.IsCredential()
		})
	}
	return nil
}

func originOf(u *url.URL) string {
	port := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	return u.Scheme + "://" + strings.ToLower(u.Hostname()) + ":" + port
}

// newJar returns a jar that reads dates as a job file's does. After its first use, it is safe for concurrent use.
func newJar() http.CookieJar {
	jar := &loadhttp.Jar{}
	jar.SetCookies(&url.URL{}, nil)
	return jar
}
