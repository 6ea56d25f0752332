package campaign

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Kept is a failure file in a folder.
type Kept struct {
	Path string
	File explore.File
}

// ReadCorpus reads the failure files of a folder, by name. A folder that does not exist has none. unreadable has an
// error for each damaged one. Other .json files are ignored.
func ReadCorpus(folder string) (kept []Kept, unreadable []error) {
	entries, err := os.ReadDir(folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, []error{fmt.Errorf("failure files: %w", err)}
	}
	for _, entry := range entries {
		if entry.IsDir() || filepath.Ext(entry.Name()) != ".json" {
			continue
		}
		path := filepath.Join(folder, entry.Name())
		file, err := explore.ReadFile(path)
		if err != nil {
			if !isOtherJSON(path) {
				unreadable = append(unreadable, fmt.Errorf("%w; repair or remove the file", err))
			}
			continue
		}
		kept = append(kept, Kept{Path: path, File: file})
	}
	return kept, unreadable
}

// isOtherJSON reports whether a file is complete JSON but not a failure file, such as a result.
func isOtherJSON(path string) bool {
	text, err := os.ReadFile(path)
	if err != nil {
		return false
	}
	var fields struct {
		Scenario  *json.RawMessage `json:"scenario"`
		TraceHash *json.RawMessage `json:"trace_hash"`
	}
	return json.Unmarshal(text, &fields) == nil && fields.Scenario == nil && fields.TraceHash == nil
}
