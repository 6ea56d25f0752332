package cluster

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClientSendsHeadersCookiesAndProvidedValues(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/login" {
			http.SetCookie(w, &http.Cookie{Name: "session", Value: "s"})
			fmt.Fprint(w, `{"token": "a\"/b", "orders": [{"id": 7}], "none": null}`)
			return
		}
		body, _ := io.ReadAll(r.Body) // A failed read shows as a wrong response.
		fmt.Fprintln(w, r.RequestURI, r.Header.Get("Authorization"), r.Header.Get("Cookie"), string(body))
	}))
	defer server.Close()
	var ann Client
	_, err := ann.HTTP("POST", server.URL+"/login", "",
		Provide("token", "/token"), Provide("id", "/orders/0/id"), Provide("none", "/none"),
		Provide("x", "/x/y")).Send()
	require.NoError(t, err)
	pay := ann.HTTP("POST", server.URL+"/${id}?t=${token}", `{"id": ${id}, "t": "${token}"}`,
		Header("Authorization", "Bearer ${token}"))
	response, err := pay.Send()
	require.NoError(t, err)
	require.Equal(t, `200 /7?t=a%22%2Fb Bearer a"/b session=s {"id": 7, "t": "a\"/b"}`, response)
	_, err = ann.HTTP("POST", server.URL+"/${none}", "").Send()
	require.EqualError(t, err, "no response has provided ${none}")
	ann.Reset()
	_, err = pay.Send()
	require.ErrorContains(t, err, "no response has provided")
}
