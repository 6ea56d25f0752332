package gotest

import (
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// Ginkgo prints its failures itself, and only tells package testing that the suite has failed.
var (
	ginkgoSummary = regexp.MustCompile(`\nSummarizing \d+ Failures?:\n +\[[A-Z!]+\] (.*)\n +(.+):(\d+)\n`)
	ginkgoBegins  = regexp.MustCompile(`(?m)^ +\[(?:FAILED|PANICKED|TIMEDOUT)\] `)
	ginkgoEnds    = regexp.MustCompile(`\n +In \[[^]]+\] at: .*((?s:.*?))\n(?:-{30}| +Full Stack Trace)`)
	colorCode     = regexp.MustCompile("\x1b\\[[0-9;]*m")
)

// ginkgoFailure describes the first spec of a Ginkgo suite that has failed. It is not ok if there is none.
func (t Test) ginkgoFailure(f *explore.Failure, output string) (ok bool) {
	summary := ginkgoSummary.FindStringSubmatch(output)
	if summary == nil {
		return false
	}
	spec, file, line := summary[1], summary[2], summary[3]
	f.Key, f.Message = t.Package.relative(file)+":"+line, spec
	if t.Package.standard(file) { // a panic of the runtime
		f.Key = spec
	}
	end := ginkgoEnds.FindStringSubmatchIndex(output)
	if end == nil {
		return true
	}
	if begins := ginkgoBegins.FindAllStringIndex(output[:end[0]], -1); begins != nil {
		assertion := output[begins[len(begins)-1][1]:end[0]] + output[end[2]:end[3]] // the latter has a panic's value
		f.Message += "\n" + clip(strings.TrimSpace(strings.ReplaceAll(assertion, "\n  ", "\n")), 30)
	}
	return true
}
