package probe

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
)

// Line is a line of a source file.
type Line struct {
	Path   string // It is absolute.
	Number int
}

// Code is what the probes consist of.
type Code struct {
	Imports string
	Call    func(index int) string // Call returns the statement for the line with an index.
}

// Replace writes copies of the files of some lines, with probes, to the folder scratch. It adds them to replace, the
// files of an overlay of the go command. placed says which lines have a probe: those within functions.
func Replace(replace map[string]string, lines []Line, scratch string, code Code) (placed []bool, err error) {
	if err := os.MkdirAll(scratch, 0o700); err != nil {
		return nil, err
	}
	indexes := map[string][]int{}
	for i, l := range lines {
		indexes[l.Path] = append(indexes[l.Path], i)
	}
	placed = make([]bool, len(lines))
	for path, own := range indexes {
		source, err := os.ReadFile(cmp.Or(replace[path], path))
		if err != nil {
			return nil, err
		}
		var probes []probe
		for _, i := range own {
			probes = append(probes, probe{lines[i].Number, code.Call(i)})
		}
		changed, hasPlace, err := insert(source, code.Imports, probes)
		if err != nil {
			continue // The compiler reports it.
		}
		for at, i := range own {
			placed[i] = hasPlace[at]
		}
		replace[path] = filepath.Join(scratch, fmt.Sprintf("probed%d.go", own[0]))
		if err := os.WriteFile(replace[path], changed, 0o600); err != nil {
			return nil, err
		}
	}
	return placed, nil
}

// WriteOverlay writes the file for the flag -overlay of the go command to the folder scratch, and returns its path.
func WriteOverlay(replace map[string]string, scratch string) (string, error) {
	text, err := json.Marshal(struct{ Replace map[string]string }{replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(scratch, "overlay.json")
	return path, os.WriteFile(path, text, 0o600)
}
