package http

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAJarReturnsCookiesOnlyToTheirHost(t *testing.T) {
	shop, other := &url.URL{Scheme: "http", Host: "shop.example"}, &url.URL{Scheme: "http", Host: "other.example"}
	var jar Jar
	require.Empty(t, jar.Cookies(shop))
	jar.SetCookies(shop, []*http.Cookie{{Name: "a", Value: "1"}})
	jar.SetCookies(shop, []*http.Cookie{{Name: "b", Value: "2"}})
	require.Equal(t, "[a=1 b=2]", fmt.Sprint(jar.Cookies(shop)))
	require.Empty(t, jar.Cookies(other))
}

// The test covers the forms of Expires and Max-Age that RFC 6265 accepts, and some that it ignores.
func TestCookiesAreDeletedInEveryFormOfTheRFC(t *testing.T) {
	shop := &url.URL{Scheme: "http", Host: "shop.example"}
	for attributes, isKept := range map[string]bool{
		"Expires=Thu, 1 Jan 1970 00:00:01 GMT": false, "Expires=Thursday, 01-Jan-1970 00:00:01 GMT": false,
		"expires=Sun, 06-Nov-94 08:49:37 GMT": false, "Expires=Sun Nov  6 08:49:37 1994": false,
		`Expires = "1994 november 6th 8:4:3 +0100"`: false, "Expires=1 Jan 2001 00:00:00; Expires=never": false,
		"Max-Age = 0": false, "Max-Age=-99999999999": false, "Max-Age=0; Expires=1 Jan 2999 00:00:00": false,

		"Expires=1 Jan 69 00:00:00": true, "Expires=31 Feb 2001 00:00:00": true, "Expires=1 Jan 2001": true,
		"Expires=1 Jan 1600 00:00:00": true, "Expires=1 Jan 2001 24:00:00": true, "Expires=0": true,
		"Max-Age=0x": true, "Max-Age=99999999999": true, "Max-Age=0900; Expires=1 Jan 2001 00:00:00": true,
	} {
		var jar Jar
		jar.SetCookies(shop, setCookies(http.Header{"Set-Cookie": {"a=1", "a=2; " + attributes}}))
		require.Equal(t, isKept, len(jar.Cookies(shop)) == 1, attributes)
	}
	var jar Jar
	ofClient := http.Response{Header: http.Header{"Set-Cookie": {"a=1", "a=2; Expires=Sun Nov  6 08:49:37 1994"}}}
	jar.SetCookies(shop, ofClient.Cookies())
	require.Empty(t, jar.Cookies(shop))
}
