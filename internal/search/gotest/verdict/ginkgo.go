package verdict

import (
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// ginkgo is the import path of Ginkgo. A spec of Ginkgo fails by a panic, which Ginkgo recovers. Ginkgo tells package
// testing only that the suite has failed.
const ginkgo = "github.com/onsi/ginkgo"

var (
	ginkgoFails = regexp.MustCompile(`^github.com/onsi/ginkgo(/v\d+)?\.Fail$`)
	ginkgoSkips = regexp.MustCompile(`^github.com/onsi/ginkgo(/v\d+)?\.Skip$`)

	// These match Ginkgo's output: the name of the first failed spec in the summary, and the beginning and the end of a
	// failure's message.
	ginkgoSummary = regexp.MustCompile(`\nSummarizing \d+ Failures?:\n +\[[A-Z!]+\] (.*)\n`)
	ginkgoBegins  = regexp.MustCompile(`(?m)^ +\[(?:FAILED|PANICKED|TIMEDOUT)\] `)
	ginkgoEnds    = regexp.MustCompile(`\n +In \[[^]]+\] at: .*((?s:.*?))\n(?:-{30}| +Full Stack Trace)`)
)

// ginkgoFailure describes the first call of ginkgo.Fail, or else the last panic in a spec: the code under test may have
// recovered earlier panics itself. ok is false if the failed check is not from Ginkgo, or if there is no such call or
// panic.
func (j judge) ginkgoFailure(check records.Entry) (_ *explore.Failure, ok bool) {
	if !calls(check.Stack, ginkgo) {
		return nil, false
	}
	var stack []records.Frame
	for _, entry := range j.log.All(records.Recovered) {
		by := func(function *regexp.Regexp) bool {
			return slices.ContainsFunc(entry.Stack, func(f records.Frame) bool {
				return function.MatchString(f.Function)
			})
		}
		if !by(ginkgoSkips) {
			stack = entry.Stack
		}
		if by(ginkgoFails) {
			break
		}
	}
	frame, ok := j.programFrame(slices.DeleteFunc(slices.Clone(stack), func(f records.Frame) bool {
		return strings.HasPrefix(f.Function, "github.com/onsi/") // Ginkgo and Gomega
	}))
	return &explore.Failure{Key: j.position(frame), Message: ginkgoMessage(j.printed())}, ok
}

// ginkgoMessage returns what Ginkgo has printed about the first spec that has failed.
func ginkgoMessage(output string) string {
	summary := ginkgoSummary.FindStringSubmatch(output)
	if summary == nil {
		return gotest.LastLines(output, 10)
	}
	end := ginkgoEnds.FindStringSubmatchIndex(output)
	if end == nil {
		return summary[1]
	}
	begins := ginkgoBegins.FindAllStringIndex(output[:end[0]], -1)
	if begins == nil {
		return summary[1]
	}
	// The group of ginkgoEnds, which follows the location line, has the value of a panic.
	assertion := output[begins[len(begins)-1][1]:end[0]] + output[end[2]:end[3]]
	return summary[1] + "\n" + gotest.Clip(strings.TrimSpace(strings.ReplaceAll(assertion, "\n  ", "\n")), 30)
}
