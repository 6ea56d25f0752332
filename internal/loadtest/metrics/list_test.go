package metrics

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/stats"
)

// A flag typed in a Latin-1 terminal is not valid UTF-8. It must not crash the gate when Prometheus scrapes it.
func TestNamesWithInvalidUTF8AreEscaped(t *testing.T) {
	node := Node{name: "caf\xe9", collect: func(emit func(prometheus.Metric)) {
		emit(datacenterCores.gauge(1, "dc-\xe8"))
		emit(datacenterCores.gauge(2, "dc-\xe9"))
		emit(jobRequests.counter(3, "j1", "é\xe9", "ok"))
		emit(jobResponse.summary(&stats.Sketch{}, "j1", "\xe9"))
	}}
	answer := httptest.NewRecorder()
	Handler(node).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	require.Equal(t, http.StatusOK, answer.Code, answer.Body)
	for _, line := range []string{
		`windtunnel_datacenter_cores{datacenter="dc-\\xe8",node="caf\\xe9"} 1`,
		`windtunnel_datacenter_cores{datacenter="dc-\\xe9",node="caf\\xe9"} 2`,
		`windtunnel_job_requests_total{job="j1",name="é\\xe9",node="caf\\xe9",outcome="ok"} 3`,
	} {
		require.Contains(t, answer.Body.String(), line+"\n")
	}
}
