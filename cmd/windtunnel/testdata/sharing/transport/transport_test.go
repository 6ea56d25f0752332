// Package transport has parallel tests that share http.DefaultTransport, whose idle connections each httptest.Server
// closes when it ends. The tests TestFixed... have clients of their own.
package transport

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func ask(t *testing.T, status int, ownClient bool) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(status) }))
	defer s.Close()
	client := http.DefaultClient
	if ownClient {
		client = s.Client()
	}
	r, err := client.Post(s.URL, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Body.Close()
}

func TestCreated(t *testing.T)      { ask(t, 201, false) }
func TestDenied(t *testing.T)       { ask(t, 401, false) }
func TestFixedCreated(t *testing.T) { ask(t, 201, true) }
func TestFixedDenied(t *testing.T)  { ask(t, 401, true) }
