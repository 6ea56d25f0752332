package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// These variables of the environment control an instrumented program.
const (
	activeVariable  = "MUTSAMPLE_ACTIVE"  // the index of the mutant that is switched on
	reachedVariable = "MUTSAMPLE_REACHED" // a file that receives the index of each mutant when it is first reached
)

// switchSource is the source of a file that is added to each package that has mutants. Its format arguments are the
// package's name and the number of mutants.
const switchSource = `package %s

import (
	"os"
	"strconv"
	"sync/atomic"
)

var (
	mutsampleActive, mutsampleErr = strconv.Atoi(os.Getenv("` + activeVariable + `"))
	mutsampleReached              [%d]atomic.Bool
)

func mutsampleOn(index int) bool {
	if mutsampleErr == nil {
		return index == mutsampleActive
	}
	if !mutsampleReached[index].Load() && !mutsampleReached[index].Swap(true) {
		file, err := os.OpenFile(os.Getenv("` + reachedVariable + `"), os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			panic(err)
		}
		defer file.Close()
		if _, err := file.WriteString(strconv.Itoa(index) + "\n"); err != nil {
			panic(err)
		}
	}
	return false
}
`

// instrument returns the source of a file with a switch for each of its mutants. The lines keep their numbers.
func instrument(file string, source []byte, mutants []mutant) []byte {
	type insertion struct {
		offset int
		text   string
	}
	var insertions []insertion
	for i, m := range mutants {
		if m.file != file {
			continue
		}
		before, after := fmt.Sprintf("if !mutsampleOn(%d) { ", i), " }"
		if m.operator == negate {
			before, after = fmt.Sprintf(" mutsampleOn(%d) != bool(", i), ")"
		}
		insertions = append(insertions, insertion{m.start, before}, insertion{m.end, after})
	}
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(a.offset, b.offset) })
	var result []byte
	copied := 0
	for _, in := range insertions {
		result = append(append(result, source[copied:in.offset]...), in.text...)
		copied = in.offset
	}
	return append(result, source[copied:]...)
}

// writeOverlay writes the instrumented files to dir, and returns the file for the -overlay flag of the go command.
func writeOverlay(dir string, files []sourceFile, mutants []mutant) (string, error) {
	contents := map[string][]byte{}
	for _, f := range files {
		if slices.ContainsFunc(mutants, func(m mutant) bool { return m.file == f.name }) {
			contents[f.path] = instrument(f.name, f.source, mutants)
			added := filepath.Join(filepath.Dir(f.path), "mutsample_switch.go")
			contents[added] = fmt.Appendf(nil, switchSource, f.packageName, len(mutants))
		}
	}
	replace := map[string]string{}
	for path, content := range contents {
		replace[path] = filepath.Join(dir, fmt.Sprintf("%d.go", len(replace)))
		if err := os.WriteFile(replace[path], content, 0o600); err != nil {
			return "", err
		}
	}
	encoded, err := json.Marshal(struct{ Replace map[string]string }{replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, os.WriteFile(overlay, encoded, 0o600)
}
