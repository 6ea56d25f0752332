package http

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

func isRedirect(status int) bool {
	switch status {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther, http.StatusTemporaryRedirect,
		http.StatusPermanentRedirect:
		return true
	}
	return false
}

// redirected returns the request that follows r after a redirect; hop counts the redirects before it. Like a browser
// it uses GET unless the method must be kept, and no longer sends cookies that the answer deletes; a jar has those that
// it sets. It goes to no other host than the target names: others have not agreed to the load.
func (r *Request) redirected(header http.Header, status int, hop uint32) (*Request, *failure) {
	if hop == r.target.Redirects {
		return nil, &failure{outcome: stats.Failed, cause: causeTooManyHops}
	}
	location, err := url.Parse(header.Get("Location"))
	if err != nil || header.Get("Location") == "" {
		return nil, &failure{outcome: stats.Failed, cause: causeNoLocation}
	}
	u, err := load.ParseURL(r.url.ResolveReference(location).String())
	if err != nil {
		return nil, &failure{outcome: stats.Failed, cause: causeNoLocation}
	}
	next := r.target
	next.Headers = slices.Clone(r.target.Headers)
	if !r.isSameHost(u) {
		isNamed := func(host string) bool { return strings.EqualFold(host, u.Hostname()) }
		if !slices.ContainsFunc(next.RedirectHosts, isNamed) {
			return nil, &failure{outcome: stats.Failed, cause: causeOtherHost}
		}
		next.Headers = slices.DeleteFunc(next.Headers, isForOneHost)
		next.RedirectHosts = append(slices.Clone(next.RedirectHosts), r.url.Hostname()) // the way back
	}
	isPost := next.Method == http.MethodPost && status <= http.StatusFound
	if isPost || status == http.StatusSeeOther && next.Method != http.MethodHead {
		next.Method, next.Body = http.MethodGet, nil
		next.Headers = slices.DeleteFunc(next.Headers, func(h load.Header) bool {
			return len(h.Name) > 8 && strings.EqualFold(h.Name[:8], "Content-")
		})
	}
	next.Headers = withCookies(next.Headers, deleted((&http.Response{Header: header}).Cookies()))
	made, err := requestTo(u, next, r.checks)
	if err != nil {
		return nil, &failure{outcome: stats.Failed, cause: causeNoLocation}
	}
	return made, nil
}

// isForOneHost reports whether a header must not be sent to another host than the target's.
func isForOneHost(h load.Header) bool {
	return slices.ContainsFunc([]string{"Authorization", "Cookie", "Host"}, func(name string) bool {
		return strings.EqualFold(h.Name, name)
	})
}

// isSameHost reports whether u has the same host as r. A target that is addressed with its own Host header uses
// that host in its redirects: then u is changed to r's host.
func (r *Request) isSameHost(u *url.URL) bool {
	own, _, _ := net.SplitHostPort(r.address)
	if host, err := asciiHost(u); err == nil && strings.EqualFold(host, own) {
		return true
	}
	for _, h := range r.target.Headers {
		name, _, _ := strings.Cut(h.Value, ":")
		if !strings.EqualFold(h.Name, "Host") || !strings.EqualFold(u.Hostname(), name) {
			continue
		}
		if u.Scheme == r.url.Scheme {
			u.Host = r.url.Host
		} else {
			u.Host = strings.TrimSuffix(net.JoinHostPort(r.url.Hostname(), u.Port()), ":")
		}
		return true
	}
	return false
}

// withCookies adds cookies to those in headers, and replaces cookies of the same name.
func withCookies(headers []load.Header, set []*http.Cookie) []load.Header {
	if len(set) == 0 {
		return headers
	}
	var pairs []string
	headers = slices.DeleteFunc(headers, func(h load.Header) bool {
		if !strings.EqualFold(h.Name, "Cookie") {
			return false
		}
		for pair := range strings.SplitSeq(h.Value, ";") {
			name, _, _ := strings.Cut(strings.TrimSpace(pair), "=")
			if !slices.ContainsFunc(set, func(c *http.Cookie) bool { return c.Name == name }) {
				pairs = append(pairs, strings.TrimSpace(pair))
			}
		}
		return true
	})
	if pairs = append(pairs, cookiePairs(set)...); len(pairs) == 0 {
		return headers
	}
	return append(headers, load.Header{Name: "Cookie", Value: strings.Join(pairs, "; ")})
}

// cookiePairs returns cookies as requests send them, without those that are being deleted.
func cookiePairs(set []*http.Cookie) (pairs []string) {
	for _, c := range set {
		if !isDeleted(c) {
			if c.Raw == "" { // it is from a jar
				pairs = append(pairs, (&http.Cookie{Name: c.Name, Value: c.Value, Quoted: c.Quoted}).String())
				continue
			}
			name, value, _ := strings.Cut(c.Raw, "=")
			value, _, _ = strings.Cut(value, ";")
			pairs = append(pairs, strings.TrimSpace(name)+"="+strings.TrimSpace(value))
		}
	}
	return pairs
}

// deleted returns those of the cookies that are being deleted.
func deleted(set []*http.Cookie) []*http.Cookie {
	return slices.DeleteFunc(set, func(c *http.Cookie) bool { return !isDeleted(c) })
}

// isDeleted reports whether a cookie is deleted by being set. Max-Age has precedence over Expires (RFC 6265, 5.3).
func isDeleted(c *http.Cookie) bool {
	return c.MaxAge < 0 || c.MaxAge == 0 && !c.Expires.IsZero() && !c.Expires.After(time.Now())
}
