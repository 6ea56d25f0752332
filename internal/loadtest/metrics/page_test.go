package metrics_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/metrics"
)

// The manual's page about results lists every metric with its meaning.
func TestMetricsPageIsFresh(t *testing.T) {
	const page, begin, end = "../../../docs/reference/results.md", "<!-- metrics: generated -->\n", "<!-- end -->"
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	before, rest, found := strings.Cut(string(text), begin)
	require.True(t, found)
	_, after, found := strings.Cut(rest, end)
	require.True(t, found)
	table := "| metric | of | labels | |\n|---|---|---|---|\n"
	for _, role := range []string{"", "gate", "manager", "worker"} {
		of := role
		if role == "" {
			of = "every node"
		}
		for _, m := range metrics.Metrics(role) {
			table += fmt.Sprintf("| `%s` | %s | %s | %s |\n", m.Name, of, strings.Join(m.Labels, ", "), m.Help)
		}
	}
	fresh := before + begin + table + end + after
	if need.Write() { // the test runs with -write
		require.NoError(t, os.WriteFile(page, []byte(fresh), 0o644))
		return
	}
	require.Equal(t, fresh, string(text), "stale: run go test ./internal/loadtest/metrics -write")
}
