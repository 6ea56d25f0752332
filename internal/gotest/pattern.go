package gotest

import (
	"regexp"
	"slices"
	"strings"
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

// topLevel returns the pattern without subtests.
func (s selection) topLevel() string {
	var tops []string
	for _, levels := range s {
		if levels[0] == "" {
			return "."
		}
		tops = append(tops, levels[0])
	}
	return strings.Join(tops, "|")
}

// below returns the pattern for the subtests of a test: all of them if it is empty. It is not ok if the test is not
// selected.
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

// quoted returns the name of a test with its subtests as a pattern: "TestX/a_\\(b\\)" for "TestX/a_(b)".
func quoted(test string) string { return regexp.QuoteMeta(test) }
