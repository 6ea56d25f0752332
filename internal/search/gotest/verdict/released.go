package verdict

import (
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// This file reads the parts of a failure from its file. Earlier releases have stored these parts only within the
// message, so these patterns follow the wording of those releases, and must not follow later changes.
var (
	repeatHint  = regexp.MustCompile(`repeat it: go test -run (?:'.*/(.*)')?`)
	storeKey    = regexp.MustCompile(`\.go:\d+: `)
	panicText   = regexp.MustCompile(`\) panics: ([^;\n]*)`)
	nextCall    = regexp.MustCompile(`, (\d+ times )?\w+\(`)
	leakStarter = regexp.MustCompile(`(?m)^the goroutine that (\S+) has started at `)
	addedText   = regexp.MustCompile(`^node \S+ has ended by itself.*|\nits disk had returned an error; if it .*$|` +
		`(?s:\n(the test has also failed at |then: (panic|fatal error|deadlock|no end|exit|data race|leak|` +
		`wait in real time|the test does not end)(: | at )).*)`)
)

// partsIn returns the parts of f, the failure of a file.
func partsIn(file explore.File, f *explore.Failure) (parts *explore.Parts) {
	if f.Invariant || settings.Decode(settings.Read(file.Config).Parts, &parts) == nil {
		return parts
	}
	switch hint := repeatHint.FindStringSubmatch(f.Message); {
	case hint != nil:
		causes := releasedCauses(SymptomOf(f), f.Message)
		return &explore.Parts{Generated: true, Operations: operationsIn(hint[1]), Causes: causes}
	case storeKey.MatchString(f.Key):
		return &explore.Parts{Generated: true}
	case addedText.MatchString(f.Message):
		return &explore.Parts{Own: strings.TrimSpace(addedText.ReplaceAllString(f.Message, ""))}
	}
	return nil
}

// releasedCauses returns the value for explore.Parts.Causes, given the text of an earlier release of ops.Check. A
// user's module may still have such a release.
func releasedCauses(s Symptom, text string) []string {
	switch s {
	case CallPanics:
		own, sequential, _ := strings.Cut(text, "\nno sequential order gives this; one gives ")
		return matches(panicText, own+"\n"+nextCall.ReplaceAllString(sequential, ";("))
	case CallsLeak:
		return matches(leakStarter, text)
	default:
		return nil
	}
}

// listedWait matches a place in the message of a deadlock or a leak.
var listedWait = regexp.MustCompile(`(\S+?)(?:\.func[\d.]+)? is at (\S.*?:\d+) \(`)

// waitingIn returns where the goroutines of f, the failure of a file, wait. It is nil unless f is a deadlock or a leak.
// The files of earlier releases have these places only in their message.
func waitingIn(file explore.File, f *explore.Failure) *explore.Waiting {
	if s := SymptomOf(f); s != Deadlock && s != Leak {
		return nil
	}
	var places []explore.Wait
	if settings.Decode(settings.Read(file.Config).Waits, &places) != nil {
		places = nil
		for _, parts := range listedWait.FindAllStringSubmatch(ownMessage(f), -1) {
			places = append(places, explore.Wait{Function: parts[1], Position: parts[2]})
		}
	}
	if places == nil {
		return nil
	}
	return &explore.Waiting{Places: places}
}
