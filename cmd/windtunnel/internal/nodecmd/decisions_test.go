package nodecmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
)

// A decision is the log record of an authorization: a node has allowed or refused a request.
func TestDecisionsHaveTheirOwnLogAndRepeatedRefusalsAreOmitted(t *testing.T) {
	var normal, decisions bytes.Buffer
	handler := decisionHandler{
		log: slog.NewTextHandler(&normal, nil), decisions: slog.NewTextHandler(&decisions, nil), refusals: &refusals{},
	}
	log := slog.New(handler).With("node", "gate")
	ann := core.Peer{Name: "ann", Role: "client"}
	log.Info("started")
	core.LogDecision(log, ann, "job.submit", nil)
	for range 3 {
		core.LogDecision(log, ann, "job.cancel j1", errors.New("no"))
	}
	core.LogDecision(log, core.Peer{Name: "::1", Role: "unknown node at"}, "connect", errors.New("no"))
	for _, text := range []string{normal.String(), decisions.String()} {
		require.Equal(t, 1, strings.Count(text, `who="client ann" what="job.cancel j1" allowed=false why=no`))
		require.Equal(t, 1, strings.Count(text, `who="unknown node at ::1" what=connect`))
		require.Equal(t, strings.Count(text, "\n"), strings.Count(text, "node=gate"))
	}
	require.Contains(t, normal.String(), "started")
	require.NotContains(t, normal.String(), "job.submit")
	require.Contains(t, decisions.String(), "job.submit")
	require.NotContains(t, decisions.String(), "started")
}

func TestARepeatedWarningIsLoggedAFewTimes(t *testing.T) {
	var normal bytes.Buffer
	handler := decisionHandler{log: slog.NewTextHandler(&normal, nil), refusals: &refusals{}}
	at := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	warn := func(text string, after time.Duration) {
		require.NoError(t, handler.Handle(t.Context(), slog.NewRecord(at.Add(after), slog.LevelWarn, text, 0)))
	}
	for range 200 {
		warn("accept failed", 0)
	}
	warn("dispatch failed", 0)
	warn("accept failed", refusalInterval)
	require.Equal(t, maxRepeats+1, strings.Count(normal.String(), "accept failed"))
	require.Contains(t, normal.String(), "dispatch failed")
	require.Contains(t, normal.String(), "omitted=197")
}

func TestRefusalsAreRememberedForAMinuteAndWithinABound(t *testing.T) {
	r, at := &refusals{}, time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	admit := func(who string, after time.Duration) (int, bool) {
		record := slog.NewRecord(at.Add(after), slog.LevelWarn, core.DecisionMessage, 0)
		record.AddAttrs(slog.String("who", who))
		return r.admit(record)
	}
	for i, want := range []bool{true, false, false} {
		_, ok := admit("a", time.Duration(i)*time.Second)
		require.Equal(t, want, ok)
	}
	omitted, ok := admit("a", refusalInterval)
	require.True(t, ok)
	require.Equal(t, 2, omitted)
	for i := range 2 * maxRefusals {
		admit(fmt.Sprint(i), 0)
	}
	require.LessOrEqual(t, len(r.last), maxRefusals)
}

func TestAFileOfDecisionsThatCannotBeWrittenIsReportedOnce(t *testing.T) {
	var normal bytes.Buffer
	reader, file := io.Pipe()
	reader.CloseWithError(errors.New("disk full"))
	handler := slog.NewTextHandler(&normal, nil)
	decisions, flush := queueDecisions(file, slog.New(handler))
	log := slog.New(decisionHandler{log: handler, decisions: decisions})
	for range 3 {
		core.LogDecision(log, core.Peer{Name: "ann", Role: "client"}, "job.submit", nil)
	}
	flush()
	require.Equal(t, 1, strings.Count(normal.String(), "disk full"))
}
