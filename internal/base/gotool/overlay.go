package gotool

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
)

type overlayFile struct{ Replace map[string]string }

// ReadOverlay returns what a file for -overlay replaces: for each path, the file to read instead, or "" if it counts as
// deleted. Relative paths in it start at folder. The file "" replaces nothing.
func ReadOverlay(file, folder string) (map[string]string, error) {
	replace := map[string]string{}
	if file == "" {
		return replace, nil
	}
	var list overlayFile
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &list)
	}
	if err != nil {
		return nil, fmt.Errorf("-overlay=%s: %w", file, err)
	}
	for path, instead := range list.Replace {
		replace[absolute(folder, path)] = absolute(folder, instead)
	}
	return replace, nil
}

// WriteOverlay writes overlay.json, a file for -overlay, to a folder, and returns its path.
func WriteOverlay(replace map[string]string, folder string) (string, error) {
	text, err := json.Marshal(overlayFile{replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(folder, "overlay.json")
	return path, os.WriteFile(path, text, 0o644)
}
