package http

import (
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// serveUser serves a JSON document in several forms.
func serveUser(t *testing.T) string {
	const body = `{"user": {"name": "Ann", "id": 7, "groups": []}, "none": null}`
	url, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json; charset=utf-8")
		switch r.URL.Path {
		case "/missing":
			w.WriteHeader(http.StatusNotFound)
		case "/gzip", "/long-gzip":
			w.Header().Set("Content-Encoding", "gzip")
			packed := gzip.NewWriter(w)
			defer packed.Close()
			_, _ = io.WriteString(packed, body)
			if r.URL.Path == "/long-gzip" {
				_, _ = io.WriteString(packed, strings.Repeat(" ", 2<<20)+"Exception")
			}
			return
		case "/long", "/beyond-max-answer":
			_, _ = io.WriteString(w, body+strings.Repeat(" ", 2<<20))
			return
		}
		_, _ = io.WriteString(w, body)
	})
	return url
}

func TestAResponseMustMeetItsChecks(t *testing.T) {
	url := serveUser(t)
	for _, c := range []struct {
		path  string
		check load.Check
		want  string // the cause of the failure; empty: OK
	}{
		{"/", load.Check{Want: "200"}, ""},
		{"/", load.Check{Want: "201, 3xx"}, "status 200"},
		{"/missing", load.Check{Want: "404"}, ""},
		{"/missing", load.Check{Kind: load.CheckBody, Want: "Ann"}, "status 404"},
		{"/", load.Check{Kind: load.CheckBody, Want: "Ann"}, ""},
		{"/gzip", load.Check{Kind: load.CheckBody, Want: "Ann"}, ""},
		{"/long", load.Check{Kind: load.CheckBody, Want: "Ann"}, ""},
		{"/long-gzip", load.Check{Kind: load.CheckBody, Want: "Ann"}, ""},
		{"/", load.Check{Kind: load.CheckBody, Want: "Bob"}, `check: the body does not contain "Bob"`},
		{"/", load.Check{Kind: load.CheckMatches, Want: `"id": [0-9]+`}, ""},
		{"/", load.Check{Kind: load.CheckMatches, Want: "^$"}, `check: the body does not match "^$"`},
		{"/", load.Check{Kind: load.CheckJSON, Name: "/user/id", Want: "7"}, ""},
		{"/gzip", load.Check{Kind: load.CheckJSON, Name: "/user/groups"}, ""},
		{"/", load.Check{Kind: load.CheckJSON, Name: "/none"}, "check: the body has no /none"},
		{"/", load.Check{Kind: load.CheckJSON, Name: "/user/id", Want: "8"},
			`check: the body has no /user/id with "8"`},
		{"/long", load.Check{Kind: load.CheckJSON, Name: "/user"}, ""},
		{"/long-gzip", load.Check{Kind: load.CheckNoBody, Want: "Exception"}, `check: the body contains "Exception"`},
		{"/beyond-max-answer", load.Check{Kind: load.CheckBody, Want: "Ann"}, ""},
		{"/beyond-max-answer", load.Check{Kind: load.CheckNoBody, Want: "Bob"}, "check: " + errLongBody.Error()},
		{"/beyond-max-answer", load.Check{Kind: load.CheckMatches, Want: " $"}, "check: " + errLongBody.Error()},
		{"/beyond-max-answer", load.Check{Kind: load.CheckJSON, Name: "/user"}, "check: " + errLongBody.Error()},
		{"/", load.Check{Kind: load.CheckNoBody, Want: "Bob"}, ""},
		{"/gzip", load.Check{Kind: load.CheckNoBody, Want: "Ann"}, `check: the body contains "Ann"`},
		{"/", load.Check{Kind: load.CheckNoJSON, Name: "/errors"}, ""},
		{"/", load.Check{Kind: load.CheckNoJSON, Name: "/none"}, ""},
		{"/", load.Check{Kind: load.CheckNoJSON, Name: "/user/groups"}, ""},
		{"/", load.Check{Kind: load.CheckNoJSON, Name: "/user/id"}, "check: the body has /user/id"},
		{"/", load.Check{Kind: load.CheckHeader, Name: "content-type", Want: "json"}, ""},
		{"/", load.Check{Kind: load.CheckHeader, Name: "X-Id"}, "check: the answer has no X-Id"},
		{"/", load.Check{Kind: load.CheckTime, Want: "10m"}, ""},
	} {
		s := clientFor(t, url+c.path, func(target *load.Target) {
			target.Checks = []load.Check{c.check}
			if c.path == "/beyond-max-answer" {
				target.MaxAnswer = 1000 // the most bytes of a response that are read
			}
		})
		got := s.client.Do(Call{Request: s.request, Planned: s.client.env.Now()})
		var sum stats.Tally
		sum.Sent(got.Measured())
		if c.want == "" {
			require.Equal(t, stats.OK, got.Outcome, "%+v: %s", c, got.Cause)
			continue
		}
		require.Equal(t, stats.Failed, got.Outcome, "%+v", c)
		require.Equal(t, c.want, sum.Causes[0].String(), "%+v", c)
	}
}

// A response time counts from the request's planned time, so a request that is sent late is slow, too.
func TestASlowResponseDoesNotMeetItsCheck(t *testing.T) {
	url, _ := serve(t, func(http.ResponseWriter, *http.Request) {})
	s := clientFor(t, url, func(target *load.Target) {
		target.Checks = []load.Check{{Kind: load.CheckTime, Want: "1m"}, {Kind: load.CheckHeader, Name: "X-None"}}
	})
	got := s.client.Do(Call{Request: s.request, Planned: s.client.env.Now().Add(-61e9)})
	require.Equal(t, "check: slower than 1m", got.Cause)
	got = s.client.Do(Call{Request: s.request, Planned: s.client.env.Now()})
	require.Equal(t, "check: the answer has no X-None", got.Cause)
}
