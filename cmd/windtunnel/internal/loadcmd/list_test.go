package loadcmd

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// Other users choose the names of jobs. A name must not be able to forge the line of another job.
func TestEachListedJobHasOneLine(t *testing.T) {
	var out bytes.Buffer
	list := protocol.JobList{Jobs: []protocol.ListedJob{
		{Job: "j1", Name: "shop\nj9  RUNNING\tx\vy", State: protocol.JobQueued, Place: 2}, {Job: "j2", Name: "other"},
	}}
	listText(NewIO(&console.Console{Out: &out}), list, []*results.Headline{nil, {}}, time.Now())
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	require.Len(t, lines, 3)
	require.Contains(t, lines[1], "QUEUED, place 2")
	require.True(t, strings.HasSuffix(lines[1], "shop\ufffdj9  RUNNING\ufffdx\ufffdy"), lines[1])
}
