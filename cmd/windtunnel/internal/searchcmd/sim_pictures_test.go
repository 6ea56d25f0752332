package searchcmd

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/internal/simlib/story/timeline"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// A picture is a file that shows a run: an HTML diagram, or an exported trace.
func TestARunWithoutAHistoryCannotExportAHistory(t *testing.T) {
	folder := t.TempDir()
	wanted, err := pictures{Export: []string{"porcupine=" + filepath.Join(folder, "x")}}.prepareFiles()
	require.NoError(t, err)
	err = writePictures(wanted, findings.Failure{})
	require.ErrorIs(t, err, timeline.ErrNoHistory)
	require.ErrorContains(t, err, "export: porcupine: the run judged no history")
	left, err := os.ReadDir(folder)
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestCampaignWritesAnHTMLReportBesideItsFailureFile(t *testing.T) {
	var said bytes.Buffer
	path := filepath.Join(t.TempDir(), "once-8f3a.json")
	report := story.Story{Outcome: explore.Outcome{
		Failure: &explore.Failure{Key: "once", Message: "made up"},
		Trace:   []trace.Event{{ID: 1, Lane: "g1", Kind: trace.Node, Text: "boot"}},
	}}
	writeHTMLReport(&console.Console{Err: &said}, findings.Failure{
		Path: path, Story: report, File: explore.File{Scenario: "everything"},
	})
	page := path[:len(path)-len(".json")] + ".html"
	require.Equal(t, "see: "+page+"\n", said.String())
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	require.Contains(t, string(text), "<title>everything: once</title>")
}
