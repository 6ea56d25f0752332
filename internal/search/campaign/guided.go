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
	"strings"
	"sync"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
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
		run, err := decodeGuided(line)
		if err != nil {
			return nil, fmt.Errorf("runs kept by guided campaigns: %s:%d: %w; correct or remove the line",
				path, n, err)
		}
		kept[run.Scenario] = append(kept[run.Scenario], run.Plan)
	}
	return kept, nil
}

func decodeGuided(line []byte) (run guidedRun, err error) {
	err = json.Unmarshal(line, &run)
	if err == nil && (run.Scenario == "" || run.Plan == nil) {
		err = errors.New("no scenario or no plan")
	}
	return run, err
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

// MergeGuided returns the runs of several folders, each once. If there are too many, it prefers the runs that occur in
// the most folders; the next campaign drops runs that add nothing new. The order of the folders does not matter. After
// an error, the result has what could be read.
func MergeGuided(folders []string) (Guided, error) {
	var failed error
	times := map[string]map[string]int{} // by the start of a line, which has its scenario, and by the line
	for _, folder := range folders {
		text, err := os.ReadFile(filepath.Join(folder, guidedFile))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
		for line := range strings.Lines(string(text)) { // most are dropped, so they are not decoded yet
			start, _, _ := strings.Cut(line, `"plan"`)
			if times[start] == nil {
				times[start] = map[string]int{}
			}
			times[start][line]++
		}
	}
	merged := Guided{}
	for _, start := range slices.Sorted(maps.Keys(times)) {
		for _, line := range mostFrequent(times[start], maxMerged) {
			run, err := decodeGuided([]byte(line))
			if err != nil {
				failed = errors.Join(failed, fmt.Errorf("%s of a shard has the line %.80q: %w", guidedFile, line, err))
			} else if len(merged[run.Scenario]) < maxMerged {
				merged[run.Scenario] = append(merged[run.Scenario], run.Plan)
			}
		}
	}
	return merged, failed
}

// mostFrequent returns at most n texts, the most frequent first.
func mostFrequent(times map[string]int, n int) []string {
	byTimes := map[int][]string{}
	for text, count := range times {
		byTimes[count] = append(byTimes[count], text)
	}
	var texts []string
	for _, count := range slices.Backward(slices.Sorted(maps.Keys(byTimes))) {
		if len(texts) < n {
			slices.Sort(byTimes[count])
			texts = append(texts, byTimes[count]...)
		}
	}
	return texts[:min(len(texts), n)]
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
