package campaign

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/internal/outfile"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// guidedFile has the runs that guided campaigns mutate, one per line.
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

// maxMerged is the number of runs of a scenario that MergeGuided keeps: twice as many as one campaign does.
const maxMerged = 128

// MergeGuided returns each run of several campaigns once. If there are too many, those that more campaigns have kept
// come first. The next campaign drops those that show nothing beyond the others. The order of all does not matter.
func MergeGuided(all []Guided) Guided {
	type counted struct {
		plan  explore.Plan
		text  string
		times int
	}
	runs := map[string]map[string]counted{} // by scenario and text
	for _, kept := range all {
		for scenario, plans := range kept {
			if runs[scenario] == nil {
				runs[scenario] = map[string]counted{}
			}
			for _, plan := range plans {
				text, _ := plan.MarshalJSON() // it has only numbers and strings
				runs[scenario][string(text)] = counted{plan, string(text), runs[scenario][string(text)].times + 1}
			}
		}
	}
	merged := Guided{}
	for scenario, byText := range runs {
		sorted := slices.SortedFunc(maps.Values(byText), func(a, b counted) int {
			return cmp.Or(b.times-a.times, cmp.Compare(a.text, b.text))
		})
		for _, run := range sorted[:min(len(sorted), maxMerged)] {
			merged[scenario] = append(merged[scenario], run.plan)
		}
	}
	return merged
}

// Corpus holds the kept runs of a folder while a guided campaign changes them. It is safe for concurrent use.
type Corpus struct {
	folder  string
	mu      sync.Mutex // guards what follows
	kept    Guided
	changed bool
}

// NewCorpus starts with the runs that a folder has.
func NewCorpus(folder string, before Guided) *Corpus {
	c := &Corpus{folder: folder, kept: Guided{}}
	maps.Copy(c.kept, before)
	return c
}

// Keep replaces the runs of a scenario.
func (c *Corpus) Keep(scenario string, plans []explore.Plan) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kept[scenario], c.changed = plans, true
}

// Save writes the runs if they have changed.
func (c *Corpus) Save() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.changed {
		return nil
	}
	err := c.kept.Write(c.folder)
	c.changed = err != nil
	return err
}
