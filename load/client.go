package load

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	loadhttp "github.com/windtunnel/windtunnel/core/load/http"
)

// newClient returns a User.HTTP.
func newClient(transport http.RoundTripper, jar http.CookieJar) *http.Client {
	return &http.Client{Transport: transport, Jar: jar, CheckRedirect: checkRedirect}
}

// checkRedirect has the limit of net/http, and keeps credentials at their origin. net/http would take them to another
// port, and from https to http.
func checkRedirect(next *http.Request, via []*http.Request) error {
	if len(via) >= 10 {
		return errors.New("stopped after 10 redirects")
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
