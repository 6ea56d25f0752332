package gotest

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/dbwire"
)

// findSQL returns where the module has the texts of statements as string literals. It has no place for a text that is
// there several times, or that is put together at run time. A recorded stack would not do: it ends within the driver.
func (p Package) findSQL(transactions []*dbwire.Transaction) map[string]Place {
	found := map[string][]Place{}
	for _, t := range transactions {
		for _, s := range t.Statements {
			if strings.Contains(s.SQL, " ") { // "begin" and "commit" are the driver's
				found[s.SQL] = nil
			}
		}
	}
	_ = filepath.WalkDir(p.Module, func(path string, entry fs.DirEntry, err error) error { // it returns no error
		switch {
		case err != nil, len(found) == 0:
			return filepath.SkipDir
		case entry.IsDir() && path != p.Module && isIgnoredFolder(entry.Name()):
			return filepath.SkipDir
		case strings.HasSuffix(path, ".go"):
			for text, lines := range stringLiterals(path) {
				for _, line := range lines {
					if places, wanted := found[text]; wanted {
						found[text] = append(places, Place{File: p.relative(path), Line: line})
					}
				}
			}
		}
		return nil
	})
	unique := map[string]Place{}
	for text, places := range found {
		if len(places) == 1 {
			unique[text] = places[0]
		}
	}
	return unique
}

func isIgnoredFolder(name string) bool {
	return name == "vendor" || name == "testdata" || name == "node_modules" || strings.IndexAny(name, "._") == 0
}

// stringLiterals returns the lines of the strings in a Go file. One that cannot be read has none.
func stringLiterals(path string) map[string][]int {
	source, _ := os.ReadFile(path)
	file, lines := token.NewFileSet().AddFile(path, -1, len(source)), map[string][]int{}
	var s scanner.Scanner
	s.Init(file, source, nil, 0)
	for {
		at, kind, literal := s.Scan()
		if kind == token.EOF {
			return lines
		}
		if text, err := strconv.Unquote(literal); kind == token.STRING && err == nil {
			lines[text] = append(lines[text], file.Line(at))
		}
	}
}
