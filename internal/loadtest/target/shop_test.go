package target

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestShopSellsToUsersWhoAreLoggedIn(t *testing.T) {
	url, stop := start(t, Config{Shop: true})
	client := newClient(t)
	ann, ben := "Authorization: Bearer "+tokenOf("ann"), "Cookie: session="+tokenOf("ben")
	steps := []struct {
		request, header, body string
		status                int
		want                  string // a part of the response's body
	}{
		{"POST /login", "", `{"user": "ann"}`, 200, tokenOf("ann")},
		{"POST /login", "Content-Type: application/x-www-form-urlencoded", "user=ben", 200, tokenOf("ben")},
		{"POST /login", "", `{"user": "ann", "password": "wrong"}`, 401, "wrong password"},
		{"POST /login", "", "ann", 400, "send"},
		{"GET /cart", "", "", 401, "token"},
		{"GET /cart", ann + "0", "", 401, "token"},
		{"POST /cart", ann, `{"product": "7"}`, 400, "number"},
		{"POST /cart", ann, `{"product": 7}`, 200, `"items":1`},
		{"GET /cart", ann, "", 200, `"items":1`},
		{"POST /orders", ben, "", 409, "empty"},
		{"POST /orders", ann, "", 201, `"order":1`},
		{"GET /cart", ann, "", 200, `"items":0`},
		{"GET /products/100", "", "", 200, "Product 100"},
		{"GET /products/101", "", "", 404, "1 to 100"},
		{"PUT /echo?a=b", "X-Id: 7", "text", 200, `"X-Id":"7"`},
	}
	ok := 0
	for _, step := range steps {
		method, path, _ := strings.Cut(step.request, " ")
		request, err := http.NewRequest(method, url+path, strings.NewReader(step.body))
		require.NoError(t, err)
		if name, value, found := strings.Cut(step.header, ": "); found {
			request.Header.Set(name, value)
		}
		response, err := client.Do(request)
		require.NoError(t, err)
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, step.status, response.StatusCode, step)
		require.Contains(t, string(body), step.want, step)
		if step.status < 400 {
			ok++
		}
	}
	for range 2 * flakyEvery {
		get(t, client, url+"/flaky")
	}
	report := stop()
	require.EqualValues(t, 2, report.ByStatus["503"])
	require.EqualValues(t, ok+2*flakyEvery-2, report.OK)
	require.EqualValues(t, len(steps)-ok+2, report.Failed)
}
