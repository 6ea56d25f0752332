package search

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
)

// doubting is a Generator (a source of generated tests) that gives a reason to doubt every failure, which makes the
// failure a note. It gives none once its context has ended, because a real Generator could then make no control runs.
type doubting struct{ Generator }

func (doubting) Doubt(ctx context.Context, _ run.Test, _ explain.Finding) account.Reason {
	if ctx.Err() != nil {
		return ""
	}
	return "it also fails sequentially"
}

func TestAnInterruptDoesNotTurnANoteIntoAFinding(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	var f explain.Finding
	(&env{traits: Traits{Generator: doubting{}}, ctx: ctx}).noteIfDoubtful(run.Test{}, &f)
	require.NotEmpty(t, f.Note)
}
