package verdict

import (
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/program"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// partsOf returns the parts of a failure that ops.Check has found.
func partsOf(found program.Finding) *explore.Parts {
	if found.Kind == program.Hang {
		return &explore.Parts{Generated: true, Operations: operationsIn(found.Program, found.Causes...)}
	}
	parts := &explore.Parts{Generated: true, Operations: operationsIn(found.Program), Causes: found.Causes}
	if found.Causes == nil {
		parts.Causes = releasedCauses(Symptom(found.Kind), found.Text)
	}
	return parts
}

// operationsIn returns the value for explore.Parts.Operations, given the name of a program and its calls that hang.
func operationsIn(name string, hanging ...string) []string {
	p, _ := program.Parse(name) // A text that does not parse has no calls.
	names := slices.Clone(hanging)
	for _, call := range slices.Concat(p.Beside...) {
		names = append(names, call.Operation)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// programForm returns Identity.Form, a text that tells apart failures with the same key, for a failure that ops.Check
// has found in a program (a generated set of calls). The text has the words with which the calls panic, or the
// functions that have started the leaked goroutines. Neither depends on the other calls of the program.
func programForm(p gotest.Package, f *explore.Failure) string {
	if f.Parts == nil {
		return ""
	}
	var parts []string
	for _, cause := range f.Parts.Causes {
		switch symptomIn(f.Key) {
		case CallPanics:
			parts = append(parts, p.Vocabulary.Form(cause)) // the text without its variable parts
		case CallsLeak:
			parts = append(parts, closureNumber.ReplaceAllString(cause, ""))
		default:
		}
	}
	slices.Sort(parts)
	return strings.Join(slices.Compact(parts), " ")
}

// Operations has the sorted names of the operations that a failing program of ops.Check calls concurrently, and of
// the operations that hang without concurrency. They tell apart the failures whose key has no line, such as two wrong
// results of one type.
//
// A generated program also has calls that its failure does not need, so failures are compared by inclusion: if a known
// failure calls Put and Get concurrently, it explains a program that calls Put, Get and Len, but not a program that
// lacks Put or Get.
type Operations []string

// OperationsOf returns the operations of a failure. They are empty unless ops.Check has found it.
func OperationsOf(f *explore.Failure) Operations {
	if f.Parts == nil || positionPattern.MatchString(f.Key) {
		return nil
	}
	return f.Parts.Operations
}

// Include reports whether o has every operation in others.
func (o Operations) Include(others Operations) bool {
	return !slices.ContainsFunc(others, func(name string) bool { return !slices.Contains(o, name) })
}
