package typetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/search/gotest/plaintest"
)

// A plain test is the ordinary Go test that is generated to reproduce a finding of ops.Check. It must compile even if
// the operations are function literals, or have names such as Go and Ready.
func TestAPlainTestCompilesWhateverItsOperationsAre(t *testing.T) {
	found, err := Load(t.Context(), "testdata", nil, []string{"./learned"})
	require.NoError(t, err)
	source := []byte(`package learned; import ("testing"; "` + opsPath + `"); func TestNames(t *testing.T) { ` +
		`ops.Check(t, NewCursor, func() {}, func() {}, (*Cursor).Next) }`)
	checked, err := found[0].Check(source)
	require.NoError(t, err)
	plain, err := plaintest.WriteChecked(checked, source, plaintest.Finding{
		Finding:       program.Finding{Kind: program.Race, Test: "TestNames", Program: "Go;Ready"},
		Specification: program.Specification{Line: 1, Operations: []string{"Go", "Ready", "Call"}},
	})
	require.NoError(t, err)
	_, err = found[0].Check(plain.Text)
	require.NoError(t, err, "%s", plain.Text)
}
