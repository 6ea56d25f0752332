package search

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dbwire"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/journey"
)

func TestOneCauseIsOneFindingUnlessItIsAccepted(t *testing.T) {
	finding := func(test string, statements ...string) explain.Finding {
		f := explain.Finding{Test: test, Statements: &account.Statements{Anomaly: dbwire.LostUpdate}}
		for _, text := range statements {
			f.Statements.Shown = append(f.Statements.Shown, account.Statement{Text: text})
		}
		return f
	}
	rank := func(explain.Finding) journey.Rank { return journey.WrongData }
	all := []explain.Finding{
		finding("a,b", "get 1", "set 1", "add"), finding("a,a", "get 2", "set 2"), finding("c,c", "x"),
	}
	kept, merged := mergeCauses(all, rank)
	require.Equal(t, all[:1], merged)
	require.Equal(t, []string{"a,b"}, kept[1].Also)

	all[1].Accepted = "it is known"
	_, merged = mergeCauses(all, rank)
	require.Empty(t, merged)
}
