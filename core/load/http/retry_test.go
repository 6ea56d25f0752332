package http

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/stats"
)

func TestRequestsAreRetriedUpToTheConfiguredLimit(t *testing.T) {
	for name, c := range map[string]struct {
		answers []int // the status of each response; 0: the connection is closed instead
		retries uint32
		status  int // the wanted status and outcome of the last attempt
		outcome stats.Outcome
		resent  uint32 // the wanted number of retries
	}{
		"success at once":           {[]int{200}, 2, 200, stats.OK, 0},
		"success after two retries": {[]int{503, 0, 200}, 2, 200, stats.OK, 2},
		"all retries fail":          {[]int{502, 429, 504, 200}, 2, 504, stats.Failed, 2},
		"a client error":            {[]int{404, 200}, 2, 404, stats.Failed, 0},
		"retries are off":           {[]int{503, 200}, 0, 503, stats.Failed, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var sent atomic.Int64
			url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				status := c.answers[sent.Add(1)-1]
				if status == 0 {
					panic(http.ErrAbortHandler)
				}
				w.WriteHeader(status)
			})
			s := testClient(t, url)
			s.client.firstRetry = 0
			target := s.request.target
			target.Retries = c.retries
			request, err := NewRequest(target)
			require.NoError(t, err)
			got := s.client.Do(Call{Request: request})
			require.Equal(t, c.outcome, got.Outcome, got.Cause)
			require.Equal(t, c.status, got.Status)
			require.EqualValues(t, c.resent, got.Resent)
			require.EqualValues(t, c.resent+1, sent.Load())
		})
	}
}
