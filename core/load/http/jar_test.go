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
