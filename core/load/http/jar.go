package http

import (
	"net/http"
	"net/http/cookiejar"
	"net/url"
)

// Jar is a cookie jar that costs nothing until an answer sets a cookie. The zero value is empty. Only one goroutine may
// use it at a time.
type Jar struct{ filled *cookiejar.Jar }

// SetCookies implements http.CookieJar.
func (j *Jar) SetCookies(u *url.URL, cookies []*http.Cookie) {
	if j.filled == nil {
		j.filled, _ = cookiejar.New(nil) // cannot fail without options
	}
	j.filled.SetCookies(u, cookies)
}

// Cookies implements http.CookieJar.
func (j *Jar) Cookies(u *url.URL) []*http.Cookie {
	if j.filled == nil {
		return nil
	}
	return j.filled.Cookies(u)
}

// isEmpty reports whether a jar certainly has no cookies.
func isEmpty(jar http.CookieJar) bool {
	own, is := jar.(*Jar)
	return jar == nil || is && own.filled == nil
}
