package gotest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// selection is a pattern of go test -run or -skip. It has alternatives with an expression for each level of subtests:
// "TestA/x|TestB" selects the subtest x of TestA, and TestB.
type selection [][]string

// parseSelection splits a pattern as package testing does: at each / and | outside of brackets and parentheses.
func parseSelection(pattern string) selection {
	all := selection{nil}
	start, brackets, parentheses := 0, 0, 0
	end := func(at int) {
		last := len(all) - 1
		all[last] = append(all[last], pattern[start:at])
		start = at + 1
	}
	for i := 0; i < len(pattern); i++ {
		switch c := pattern[i]; {
		case c == '\\':
			i++
		case c == '[':
			brackets++
		case c == ']':
			brackets = max(brackets-1, 0)
		case brackets > 0:
		case c == '(':
			parentheses++
		case c == ')':
			parentheses--
		case parentheses == 0 && c == '/':
			end(i)
		case parentheses == 0 && c == '|':
			end(i)
			all = append(all, nil)
		}
	}
	end(len(pattern))
	return all
}

// CheckPattern returns an error if a pattern of -run or -skip is not valid.
func CheckPattern(pattern string) error {
	for _, expression := range slices.Concat(parseSelection(pattern)...) {
		if _, err := regexp.Compile(expression); err != nil {
			return err
		}
	}
	return nil
}

// CheckArgs returns an error if the arguments for a test binary include a flag of package testing. The search sets
// those flags itself.
func CheckArgs(args []string) error {
	for _, arg := range args {
		if name, isFlag := strings.CutPrefix(strings.TrimLeft(arg, "-"), "test."); isFlag && arg[0] == '-' {
			return fmt.Errorf("%s is a flag of package testing: write -%s, before -args", arg, name)
		}
	}
	return nil
}

// below returns the pattern for the subtests of a test. An empty pattern selects all subtests. ok is false if the test
// is not selected.
func (s selection) below(test string) (pattern string, ok bool) {
	var patterns []string
	for _, levels := range s {
		if matched, err := regexp.MatchString(levels[0], test); err != nil || !matched {
			continue
		}
		if len(levels) == 1 {
			return "", true
		}
		patterns = append(patterns, strings.Join(levels[1:], "/"))
	}
	return strings.Join(patterns, "|"), len(patterns) > 0
}

// Skips reports whether a pattern of -skip leaves out a whole test.
func Skips(pattern, test string) bool {
	below, ok := parseSelection(pattern).below(test)
	return pattern != "" && ok && below == ""
}

// PatternOf returns the value of -test.run for exactly one top-level test. In a name such as "TestX/a.*", the part
// after the slash is already the user's pattern for subtests. For a name from GroupOf, the result selects every member.
func PatternOf(test string) string {
	if members := GroupMembers(test); members != nil {
		return ExactPattern(members...)
	}
	top, below, ok := strings.Cut(test, "/")
	if !ok {
		return "^" + top + "$"
	}
	var alternatives []string
	for _, levels := range parseSelection(below) {
		alternatives = append(alternatives, "^"+top+"$/"+strings.Join(levels, "/"))
	}
	return strings.Join(alternatives, "|")
}

// GroupOf returns the name under which top-level tests run in one process, as they do under go test: "TestA+TestB". A
// group with one member is named "TestA+", because its goroutines are numbered differently than when TestA runs alone.
func GroupOf(members ...string) string {
	if len(members) == 1 {
		return members[0] + shm.NeighborSeparator
	}
	return strings.Join(members, shm.NeighborSeparator)
}

// GroupMembers returns the members of a name that GroupOf has made, and nil for the name of a test.
func GroupMembers(name string) []string {
	if strings.Contains(name, "/") || !strings.Contains(name, shm.NeighborSeparator) {
		return nil
	}
	return strings.Split(strings.TrimSuffix(name, shm.NeighborSeparator), shm.NeighborSeparator)
}

// ExactPattern returns the pattern for one level of tests that matches only some names.
func ExactPattern(names ...string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(name)
	}
	if len(names) == 1 {
		return "^" + quoted[0] + "$"
	}
	return "^(" + strings.Join(quoted, "|") + ")$"
}

// NameOf converts a name whose subtest pattern was made by ExactPattern to the name that go test prints: "TestX/a.b"
// for `TestX/^a\.b$`. Other patterns stay as they are.
func NameOf(test string) string {
	levels := strings.Split(test, "/")
	unquote := strings.NewReplacer(`\\`, `\`, `\`, "")
	for i, level := range levels {
		name := unquote.Replace(strings.TrimSuffix(strings.TrimPrefix(level, "^"), "$"))
		if ExactPattern(name) == level {
			levels[i] = name
		}
	}
	return strings.Join(levels, "/")
}

// Select returns the top-level tests that match a pattern of go test -run, each with the pattern for its subtests:
// "TestX/a|b" for "TestX/a|TestX/b". A name that both a package and its external test package declare is returned once,
// because no pattern runs only one of the two.
func Select(pattern string, tests []string) (names []string) {
	selected, seen := parseSelection(pattern), map[string]bool{}
	for _, name := range tests {
		if seen[name] {
			continue
		}
		seen[name] = true
		if below, ok := selected.below(name); ok && below != "" {
			names = append(names, name+"/"+below)
		} else if ok {
			names = append(names, name)
		}
	}
	return names
}
