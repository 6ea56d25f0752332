package searchcmd

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/incidents"
)

// maxTestFiles bounds how many test files findSimtest reads.
const maxTestFiles = 10_000

var (
	testDeclaration = regexp.MustCompile(`(?m)^func (\w+)\(`)
	testName        = regexp.MustCompile(`^(Test|Fuzz)`)
)

// findSimtest looks below the working directory for the test of package simtest that runs a scenario. The scenario has
// the name of that test, or one that the test states. location is the package as the go command names it. Each result
// is empty if it is not known.
func findSimtest(scenario string) (location, test string) {
	if incidents.IsID(scenario) {
		scenario = "TestIncidents/" + scenario
	}
	if top, _, _ := strings.Cut(scenario, "/"); testName.MatchString(top) {
		return findTestFile(func(text []byte) bool { return bytes.Contains(text, []byte("func "+top+"(")) }), scenario
	}
	location = findTestFile(func(text []byte) bool {
		before, _, named := bytes.Cut(text, []byte(strconv.Quote(scenario)))
		if !named || !bytes.Contains(before, []byte(`/sim/simtest"`)) {
			return false
		}
		functions := testDeclaration.FindAllSubmatch(before, -1)
		if last := len(functions) - 1; last >= 0 && testName.Match(functions[last][1]) {
			test = string(functions[last][1])
		}
		return test != ""
	})
	return location, test
}

// findTestFile returns the package of the first test file below the working directory whose text matches, or "".
func findTestFile(matches func(text []byte) bool) string {
	found, read := "", 0
	_ = filepath.WalkDir(".", func(path string, entry fs.DirEntry, unreadable error) error {
		if unreadable != nil {
			return nil //nolint:nilerr // a folder that may not be read has no package that can be tested
		}
		name := entry.Name()
		switch {
		case entry.IsDir() && path != "." && (name[0] == '.' || name == "vendor" || name == "node_modules"):
			return fs.SkipDir
		case entry.IsDir() || !strings.HasSuffix(name, "_test.go"):
			return nil
		case read == maxTestFiles:
			return fs.SkipAll
		}
		read++
		text, err := os.ReadFile(path)
		if err == nil && matches(text) {
			found = "./" + filepath.ToSlash(filepath.Dir(path))
			return fs.SkipAll
		}
		return nil
	})
	return strings.TrimSuffix(found, "/.")
}
