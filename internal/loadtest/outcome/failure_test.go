package outcome_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/outcome"
)

func TestFailedRequestsAreShownAsHTTPMessages(t *testing.T) {
	at := time.Date(2026, 5, 4, 9, 30, 1, 5e6, time.UTC)
	failures := stats.Failures{
		{
			Cause: stats.Cause{Outcome: stats.Failed, Name: "connection refused", Example: "dial tcp: refused"},
			At:    stats.At(at.Add(time.Second)), Took: time.Second,
			Exchange: stats.Exchange{Method: "GET", URL: "http://a/"},
		},
		{
			Step: "login", Cause: stats.Cause{Outcome: stats.Failed, Status: 401}, At: stats.At(at), Took: 12e6,
			Exchange: stats.Exchange{
				Method: "POST", URL: "http://a/login", Status: 401,
				Request: stats.Content{Headers: []string{"Host: a"}, Body: "user=ann"},
				Answer:  stats.Content{Headers: []string{"Server: b"}, Body: "wrong\r\n  > GET /\r\n", Cut: true},
			},
		},
	}
	end := outcome.Ending{Result: &protocol.JobResult{
		Workflows: []protocol.WorkflowResult{{Workflow: "buy", Failures: failures}},
	}}
	document := end.Document()
	require.Equal(t, `
failed requests with their responses

buy login: status 401, after 12ms, at 09:30:01.005
  > POST http://a/login
  > Host: a
  >
  > user=ann
  < 401 Unauthorized
  < Server: b
  <
  < wrong
  <   > GET /
  < … (cut here)

buy: connection refused, after 1.00s, at 09:30:02.005
  > GET http://a/
  no response: dial tcp: refused
`, outcome.Failures(document, document.Failures))
}
