package manual_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// transactionBugs has the tests of examples/transactions that must fail, each with a pattern of its message.
var transactionBugs = map[string]string{
	"TestBugPostgresReadCommitted":      `lost update|G-single`,
	"TestBugPostgresRepeatableRead":     `G2-item`,
	"TestBugPostgresAsynchronousCommit": `incompatible order|which lacks|G-single|lost update|G2-item`,
	"TestBugMySQLReadUncommitted":       `G1[abc]`,
	"TestBugMySQLRepeatableRead":        `lost update|G-single`,
}

func TestWorkloadOfTransactionsFindsWriteSkew(t *testing.T) {
	need.Nightly(t)
	need.Postgres(t)
	s := copyExample(t, "examples/transactions")
	failures := s.search(t, "--run=^TestBugPostgresRepeatableRead$", "--no-plain", "--seed=1", "--seeds=3")
	require.Len(t, failures, 1)
	require.Contains(t, failures[0].Message, "G2-item")
	require.Empty(t, s.search(t, "--run=^TestPostgresSerializable", "--no-plain", "--seed=1", "--seeds=2"))
}

func TestDatabasesHaveTheirIsolationLevels(t *testing.T) {
	need.Full(t)
	need.Postgres(t)
	need.MySQL(t)
	s := copyExample(t, "examples/transactions")
	require.Empty(t, s.search(t, "--skip=^TestBug", "--seed=1", "--seeds=30"))
	for test, pattern := range transactionBugs {
		failures := s.search(t, "--run=^"+test+"$", "--seed=1", "--seeds=20")
		require.NotEmpty(t, failures, test)
		require.Regexp(t, pattern, failures[0].Message, test)
	}
}
