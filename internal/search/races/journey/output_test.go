package journey

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestLongOutputKeepsTheLineWithItsCause(t *testing.T) {
	spec := Spec{Journeys: Journeys{{Secrets: []load.Value{{Name: "secrets.KEY", Value: "hunter2"}}}}}
	output := strings.Repeat("loading\n", 30) + "Error: Cannot find module 'hunter2'\n" + strings.Repeat("  at x\n", 30)
	text := spec.DescribeOutput("it", output)
	require.Contains(t, text, "| ...\n| Error: Cannot find module")
	require.NotContains(t, text, "hunter2")
	require.Less(t, strings.Count(text, "\n"), 25)
}
