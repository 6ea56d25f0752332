package http

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// sendAndTally sends 20 requests and returns their tally, with the examples of failures that a worker would report.
func sendAndTally(t *testing.T, target load.Target) stats.Tally {
	t.Helper()
	a := assignment(target.URL, 200, 100*time.Millisecond)
	target.Timeout = a.Target.Timeout
	a.Target = target
	require.NoError(t, a.Validate())
	var tally load.Tally
	require.NoError(t, engine(t).Run(t.Context(), newRealTimeHost(), a, target.WithoutSecrets(&tally)))
	var sum stats.Tally
	tally.Drain(&sum)
	require.EqualValues(t, 20, sum.Counts.Sent())
	return sum
}

func TestTheFirstFailuresOfACauseHaveTheirResponses(t *testing.T) {
	url, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header()["Date"] = nil
		w.Header().Set("Set-Cookie", "session=abc; Path=/")
		w.Header().Set("Content-Encoding", "gzip")
		w.WriteHeader(http.StatusUnauthorized)
		out := gzip.NewWriter(w)
		_, _ = io.WriteString(out, `{"error": "bad password `+r.Header.Get("X-Key")+`"}`)
		out.Close()
	})
	sum := sendAndTally(t, load.Target{
		Method: "POST", URL: url + "/login?a=1", Body: []byte("name=ann"),
		Headers: []load.Header{{Name: "Authorization", Value: "Bearer abc"}, {Name: "X-Key", Value: "k7f3a9"}},
		Secrets: []load.Value{{Name: "secrets.KEY", Value: "k7f3a9"}},
	})
	require.Len(t, sum.Failures, stats.MaxFailuresOfCause)
	for _, f := range sum.Failures {
		require.Equal(t, stats.Cause{Outcome: stats.Failed, Status: 401, Count: 1}, f.Cause)
		if runtime.GOOS != "windows" { // The clock of Windows is too coarse.
			require.Positive(t, f.Took)
		}
		require.Equal(t, stats.Exchange{
			Method: "POST", URL: url + "/login?a=1", Status: 401,
			Request: stats.Content{Body: "name=ann", Headers: []string{
				"Host: " + strings.TrimPrefix(url, "http://"), "Content-Length: 8", "Authorization: Bearer ***",
				"X-Key: ${secrets.KEY}",
			}},
			Answer: stats.Content{Body: `{"error": "bad password ${secrets.KEY}"}`, Headers: []string{
				"Content-Encoding: gzip", "Content-Length: " + contentLength(f.Answer.Headers),
				"Set-Cookie: session=***; Path=/",
			}},
			Written: []string{"POST " + url + "/login?a=1", "Authorization: Bearer ***", "X-Key: ${secrets.KEY}"},
		}, f.Exchange)
	}
}

func contentLength(headers []string) string {
	for _, h := range headers {
		if length, is := strings.CutPrefix(h, "Content-Length: "); is {
			return length
		}
	}
	return "missing"
}

func TestAResponseThatFailsACheckIsKeptAsAnExample(t *testing.T) {
	url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Version", "7")
		_, _ = io.WriteString(w, "out of stock"+strings.Repeat(".", stats.MaxExchangeBody))
	})
	for _, check := range []load.Check{
		{Kind: load.CheckBody, Want: "in stock"}, {Kind: load.CheckHeader, Name: "X-Version", Want: "8"},
	} {
		sum := sendAndTally(t, load.Target{Method: "GET", URL: url, Checks: []load.Check{check}})
		require.Len(t, sum.Failures, stats.MaxFailuresOfCause, check.Failure())
		f := sum.Failures[0]
		require.Equal(t, check.Failure(), f.Cause.Name)
		require.EqualValues(t, 200, f.Status)
		require.Contains(t, f.Answer.Headers, "X-Version: 7")
		require.True(t, strings.HasPrefix(f.Answer.Body, "out of stock.."), check.Failure())
		require.Len(t, f.Answer.Body, stats.MaxExchangeBody)
		require.True(t, f.Answer.Cut)
	}
}

func TestAFailureBeforeAnyResponseSaysWhatIsKnown(t *testing.T) {
	const url = "http://" + need.RefusingAddress + "/x"
	sum := sendAndTally(t, load.Target{Method: "GET", URL: url})
	require.Len(t, sum.Failures, stats.MaxFailuresOfCause)
	f := sum.Failures[0]
	require.Equal(t, causeRefused, f.Cause.Name)
	require.Contains(t, f.Cause.Example, "refused")
	require.Equal(t, url, f.URL)
	require.Equal(t, stats.Content{}, f.Answer)
}

// A response that has already exceeded the time limit of a check is wanted as an example of a failure, even before its
// body is read.
func TestALateResponseIsKnownBeforeItsBodyIsRead(t *testing.T) {
	var tally load.Tally
	late := Answer{exchanges: &tally, checks: newChecks([]load.Check{{Kind: load.CheckTime, Want: "1ms"}})}
	require.False(t, late.needsFullRead(http.StatusOK))
	late.firstByteAt = late.Planned.Add(time.Second)
	require.True(t, late.needsFullRead(http.StatusOK))
}

// With many failures of one kind, the later failures are read as cheaply as successful responses.
func TestOnlyTheFirstFailuresAreReadAsAWhole(t *testing.T) {
	var tally load.Tally
	failed := load.Sample{Outcome: stats.Failed, Status: 500, Exchange: &load.Exchange{}}
	for range stats.MaxFailuresOfCause {
		require.True(t, tally.WantsExchange("", stats.Failed, 500, ""))
		tally.Done(failed)
	}
	require.False(t, tally.WantsExchange("", stats.Failed, 500, ""))
	require.True(t, tally.WantsExchange("", stats.Failed, 501, ""))
	tally.Done(failed) // this request was in flight when the other failures were recorded
	var sum stats.Tally
	tally.Drain(&sum)
	require.Len(t, sum.Failures, stats.MaxFailuresOfCause)
}

func TestBytesThatAreNoTextAreNotShown(t *testing.T) {
	text, cut := textOf([]byte("\x89PNG\r\n\x1a\n\x00\x00"))
	require.Equal(t, "(10 bytes that are no text: image/png)", text)
	require.False(t, cut)
	text, cut = textOf([]byte(strings.Repeat("a", load.MaxExchangeBody-1) + "é"))
	require.True(t, cut)
	require.Equal(t, strings.Repeat("a", load.MaxExchangeBody-1)+"\ufffd", text)
	text, _ = textOf([]byte("caf\xe9 ferm\xe9")) // Latin-1
	require.Equal(t, "caf\ufffd ferm\ufffd", text)
}

// The phases of all requests add up to their response times, whatever happened to them.
func TestPhasesAddUp(t *testing.T) {
	need.FineClock(t)
	redirecting := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			http.Redirect(w, r, "/next", http.StatusFound)
			return
		}
		_, _ = io.WriteString(w, "first")
		_ = http.NewResponseController(w).Flush()
		_, _ = io.WriteString(w, "last")
	}
	for _, version := range []load.HTTPVersion{load.HTTP1, load.HTTP2} {
		server := httptest.NewUnstartedServer(http.HandlerFunc(redirecting))
		server.EnableHTTP2 = true
		server.StartTLS()
		defer server.Close()
		url := strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
		sum := sendAndTally(t, load.Target{Method: "GET", URL: url, Redirects: 1, Insecure: true, Version: version})
		require.EqualValues(t, 20, sum.Counts.OK)
		p := sum.Measures.Phases
		require.NotNil(t, p)
		total := uint64(0)
		for _, phase := range p.All() {
			_, took := phase.Sum()
			total += took
		}
		_, service := sum.Measures.Service.Sum()
		require.Equal(t, service, total)
		require.EqualValues(t, 20, p.FirstByte.Count())
		require.EqualValues(t, 20, p.Transfer.Count())
		require.Positive(t, p.Lookup.Count())
		require.Positive(t, p.TLS.Count())
	}
}

func TestARequestOverAKeptConnectionHasNoPhaseOfConnecting(t *testing.T) {
	need.FineClock(t)
	url, _ := serve(t, func(http.ResponseWriter, *http.Request) {})
	s := testClient(t, url)
	first, second := s.client.Do(Call{Request: s.request}), s.client.Do(Call{Request: s.request})
	require.Positive(t, first.Phases.Connect)
	require.Equal(t, stats.Phases{
		FirstByte: second.Phases.FirstByte, Transfer: second.Phases.Transfer,
	}, second.Phases)
	require.Positive(t, second.Phases.FirstByte)
}

func TestExplainKeepsTheExchangeAfterTheOutcomeChanges(t *testing.T) {
	request, err := NewRequest(load.Target{Method: "GET", URL: "http://shop.example/cart"})
	require.NoError(t, err)
	a := Answer{Sample: load.Sample{Status: 200}, Header: http.Header{}, Body: []byte("empty"), Whole: true}
	a.sent, a.exchanges = request, new(load.Tally)
	a.Explain()
	require.Nil(t, a.Exchange, "a tally keeps examples only of failures")
	a.Outcome, a.Cause = stats.Failed, "no value"
	a.Explain()
	require.NotNil(t, a.Exchange)
	require.Equal(t, "http://shop.example/cart", a.Exchange.URL)
	require.Equal(t, stats.Content{Body: "empty"}, a.Exchange.Answer)

	a.Exchange, a.exchanges = nil, nil
	a.Explain()
	require.Nil(t, a.Exchange, "no recorder wants it")
}
