package program

import (
	"encoding/json"
	"time"
)

// Kind says what a finding is. The values are part of the keys in failure files, and must not change.
type Kind string

// The kinds of findings.
const (
	Crash       Kind = "the process crashes"
	Race        Kind = "data race"
	Panics      Kind = "a call panics"
	Hang        Kind = "a call never returns"
	Leak        Kind = "goroutines are left"
	WrongState  Kind = "the last calls show a state that no sequential order leads to"
	WrongResult Kind = "the results are those of no sequential order"
)

// Finding is a run of a program (a list of calls that ops.Check has generated) that no sequential order of its calls
// explains.
//
// Do not add a field: encoding each field as JSON passes scheduling points, and failure files identify points by
// number.
type Finding struct {
	Kind    Kind
	Test    string // the test or subtest that calls Check
	Program string
	Text    string // the calls and their results, for readers
	// Causes has the messages of the calls that panic, the functions that have started the goroutines of a Leak, or the
	// operations of a Hang that never return even without concurrency. It is nil in the report of an earlier release.
	Causes []string
	Took   time.Duration // time from the program's first concurrent run to the failing run
}

// Details returns the text of the finding with advice, and with the command that repeats it.
func (f Finding) Details() string { return f.Text + advice(f.Text) + f.LastLine() }

// LastLine returns the line of Details with the command.
func (f Finding) LastLine() string { return "repeat it: " + repeatCommand(f.Test, f.Program) }

// ReportVariable is set in the environment of a plain go test that should report its Finding, besides printing it.
const ReportVariable = "WINDTUNNEL_OPS_REPORT"

// FirstFinding returns the first finding that a process has reported, if there is one.
func FirstFinding(output []byte) (f Finding, ok bool) {
	// Each report is a word that names its kind, and a value in JSON.
	_, err := ReadReports(output, func(word string, value []byte) error {
		if !ok && word == FindingWord {
			ok = true
			return json.Unmarshal(value, &f)
		}
		return nil
	})
	return f, ok && err == nil
}
