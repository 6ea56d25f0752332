// Package exitcode has the exit codes of all commands, and what each means.
//
// Scripts and CI systems depend on the codes, so a code keeps its number and its meaning in later versions. OK, Failed
// and Incomplete are verdicts on what was tested. The other codes say why there is no verdict, or why it was not
// written. Package outcome decides which code the result of a load test gets.
package exitcode

import (
	"fmt"
	"strings"
)

// Exit codes of all commands.
const (
	OK         = 0
	Failed     = 1
	Usage      = 2
	NotStarted = 3
	Incomplete = 4
	NotWritten = 5
	Unreliable = 6
	Crashed    = 70 // like EX_SOFTWARE in sysexits.h
	Cancelled  = 130
)

// All returns all exit codes with their meaning, ascending. The help, the docs and the tests use this list.
func All() []Meaning {
	return []Meaning{
		{OK, "passed"},
		{Failed, "failed: a bug found, a threshold crossed, or no request succeeded"},
		{Usage, "wrong usage or input; nothing was started"},
		{NotStarted, "could not start (no gate there, address in use, ...), or a search cannot tell"},
		{Incomplete, "incomplete: load was lost, job FAILED or TIMEOUT, " +
			"a result or search lacks a part, or verify cannot tell"},
		{NotWritten, "passed, but a result or report could not be written"},
		{Unreliable, "no verdict: the load generator was too slow, lacked files, ports or memory, or reported late"},
		{Crashed, "internal error; the stack is printed"},
		{Cancelled, "cancelled by an interrupt or by `windtunnel cancel`"},
	}
}

// Meanings says what the codes mean for one kind of command. It is the source of that command's help, and of its
// column in the manual.
type Meanings []Meaning

// Search returns the meanings for test, races, sim and merge.
func Search() Meanings {
	return Meanings{
		{OK, "no failure that is not accepted"},
		{Failed, "a failure"},
		{Usage, "wrong usage"},
		{NotStarted, "could not run, or cannot tell"},
		{Incomplete, "less was searched than --min-searched asks for, or a merge lacks a shard"},
		{NotWritten, "a report was not written"},
		{Cancelled, "interrupted"},
	}
}

// Verify returns the meanings for verify.
func Verify() Meanings {
	return Meanings{
		{OK, "the fix is confirmed"},
		{Failed, "still fails, or fails in another way"},
		{Usage, "wrong usage"},
		{NotStarted, "the test does not build"},
		{Incomplete, "cannot tell"},
		{Cancelled, "interrupted"},
	}
}

// Bisect returns the meanings for bisect.
func Bisect() Meanings {
	return Meanings{
		{OK, "one commit is named"},
		{Usage, "wrong usage"},
		{NotStarted, "could not run, or GOOD or BAD is not what it should be"},
		{Incomplete, "not sure"},
		{Cancelled, "interrupted"},
	}
}

// Help returns the last paragraph of a command's help.
func (ms Meanings) Help() string {
	var parts []string
	for _, m := range ms {
		parts = append(parts, fmt.Sprintf("%d %s", m.Code, m.Text))
	}
	return "Exit codes: " + strings.Join(parts, "; ") + ".\n"
}

// Meaning is an exit code and its description.
type Meaning struct {
	Code int
	Text string // one line
}

// Text returns the list as the help shows it: one line per code, indented by four spaces.
func Text() string {
	var b strings.Builder
	for _, m := range All() {
		fmt.Fprintf(&b, "    %3d  %s\n", m.Code, m.Text)
	}
	return b.String()
}
