package invariant

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

func TestAPassNeedsThePlannedLoadAtTheTarget(t *testing.T) {
	x := exit{document: &results.Document{Reconciliation: []results.Line{{Planned: 100}}}}
	require.NoError(t, x.checkLoad(&targetLog{requests: make([]Request, 97)}))
	short := &targetLog{requests: make([]Request, 96)}
	require.EqualError(t, x.checkLoad(short), "the target has had 96 of 100 planned requests")
	x.document.ExitCode = exitcode.Incomplete
	require.NoError(t, x.checkLoad(short))
}
