package gotest

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// Package testing does not know the specs (test cases) of the Ginkgo framework. This file gives them the names that
// they would have as subtests, and converts patterns for these names to flags of Ginkgo.

func isGinkgo(importPath string) bool {
	return strings.HasPrefix(importPath+"/", "github.com/onsi/ginkgo/v2/")
}

// SpecName returns the name of a subtest for the full text of a spec.
func SpecName(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '/' || unicode.IsSpace(r) || !unicode.IsPrint(r) {
			return '_'
		}
		return r
	}, text)
}

// SpecFlags returns the flags that select the specs of a test as a pattern of -run or -skip selects its subtests. flag
// is "focus" or "skip".
func SpecFlags(flag, pattern, test string) (flags []string) {
	below, _ := parseSelection(pattern).below(test)
	for _, levels := range parseSelection(below) {
		// Ginkgo matches the expression against the suite's description, a space, and the spec's text.
		expression := strings.ReplaceAll(strings.Join(levels, "_"), "_", ".")
		if rest, ok := strings.CutPrefix(expression, "^"); ok {
			expression = " " + rest
		}
		if expression != "" {
			flags = append(flags, "-ginkgo."+flag+"=(?s)"+expression)
		}
	}
	return flags
}

var (
	specsSelected = regexp.MustCompile(`Will run (?:\x1b\[1m)?(\d+)`)
	specsRun      = regexp.MustCompile(`Ran (\d+) of \d+ Specs in `)
)

// CountSpecs returns how many specs the output of a test says were selected, and how many were not skipped. ok is false
// if the test is not a Ginkgo suite.
func CountSpecs(output []byte) (selected, completed int, ok bool) {
	count := func(in *regexp.Regexp) (n int) {
		if found := in.FindSubmatch(output); found != nil {
			n, _ = strconv.Atoi(string(found[1])) // The pattern matches only digits.
			ok = true
		}
		return n
	}
	selected, completed = count(specsSelected), count(specsRun)
	return max(selected, completed), completed, ok
}
