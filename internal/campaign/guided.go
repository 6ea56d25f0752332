package campaign

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/outfile"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// guidedFile has the runs that guided campaigns mutate, one per line. To merge several files, concatenate them.
const guidedFile = "guided.jsonl"

// guidedRun is a line of the file.
type guidedRun struct {
	Scenario string       `json:"scenario"`
	Plan     explore.Plan `json:"plan"`
}

// Guided is the runs that guided campaigns have kept, by scenario.
type Guided map[string][]explore.Plan

// ReadGuided reads the kept runs of a folder. Without a file there are none. The error names the line that is invalid.
func ReadGuided(folder string) (Guided, error) {
	path := filepath.Join(folder, guidedFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Guided{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("runs kept by guided campaigns: %w", err)
	}
	kept := Guided{}
	n := 0
	for line := range bytes.Lines(text) {
		n++
		var run guidedRun
		err := json.Unmarshal(line, &run)
		if err == nil && (run.Scenario == "" || run.Plan == nil) {
			err = errors.New("no scenario or no plan")
		}
		if err != nil {
			return nil, fmt.Errorf("runs kept by guided campaigns: %s:%d: %w; correct or remove the line",
				path, n, err)
		}
		kept[run.Scenario] = append(kept[run.Scenario], run.Plan)
	}
	return kept, nil
}

// Write replaces the file of a folder. If it fails, the old file stays.
func (g Guided) Write(folder string) error {
	var text bytes.Buffer
	lines := json.NewEncoder(&text)
	for _, scenario := range slices.Sorted(maps.Keys(g)) {
		for _, plan := range g[scenario] {
			if err := lines.Encode(guidedRun{scenario, plan}); err != nil {
				return fmt.Errorf("runs kept by a guided campaign: %w", err)
			}
		}
	}
	path := filepath.Join(folder, guidedFile)
	err := os.MkdirAll(folder, 0o755)
	if err == nil {
		err = outfile.Write(path, text.Bytes())
	}
	if err != nil {
		return fmt.Errorf("runs kept by a guided campaign: %w", err)
	}
	return nil
}
