package nodecmd

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/loadtest/metrics"
)

// Alerts and dashboards that name a metric which does not exist stay silent.
func TestAlertsAndDashboardUseMetricsThatExist(t *testing.T) {
	known := map[string]bool{}
	for _, role := range []string{"", "gate", "manager", "worker"} {
		for _, m := range metrics.Metrics(role) {
			known[m.Name] = true
		}
	}
	for _, file := range []string{"prometheus/windtunnel.rules.yml", "grafana/windtunnel.json"} {
		text, err := os.ReadFile("../../../../deploy/" + file)
		require.NoError(t, err)
		names := regexp.MustCompile(`windtunnel_\w+`).FindAllString(string(text), -1)
		require.NotEmpty(t, names, file)
		for _, name := range names {
			// The suffixes of a distribution's series.
			name = regexp.MustCompile(`_(sum|count|bucket)$`).ReplaceAllString(name, "")
			require.True(t, known[name], "%s: there is no metric %s", file, name)
		}
	}
}
