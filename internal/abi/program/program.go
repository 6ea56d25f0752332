// Package program describes small concurrent programs that consist of calls of a type's operations.
//
// Package sim/ops generates such programs and runs them; `windtunnel test` reduces those that fail. What they share is
// here: the text of a program, which is part of a test's name, its simpler forms, and its sequential orders.
//
//	before:TryPut.1,Put.0;Put.1,Len;Close;after:Len
//
// is a program that calls TryPut and Put, then in one goroutine Put and Len and in another Close, and Len in the end.
// The numbers select arguments.
//
//simvet:outside it passes work to other processes
package program

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Call is a call of an operation.
type Call struct {
	Operation string // letters, digits and underscores
	Choices   []int  // selects each argument; 0 is the simplest, and trailing zeros may be left out
	Repeat    int    // how often the call is made, one after the other; 0 and 1 mean once
}

// Program is a list of calls.
type Program struct {
	Before []Call   // made first, one after the other
	Beside [][]Call // made concurrently, by one goroutine for each list
	After  []Call   // made one after the other when the goroutines have returned
}

// MaxCrowdless is the largest number of goroutines that may make different calls. A larger number of goroutines is
// called a crowd, and all of them make the same single call.
const MaxCrowdless = 3

// Crowd reports whether many goroutines make the same call.
func (p Program) Crowd() bool { return len(p.Beside) > MaxCrowdless }

// Calls returns all calls: Before, then the calls of each goroutine, then After.
func (p Program) Calls() []Call {
	calls := slices.Clone(p.Before)
	for _, list := range p.Beside {
		calls = append(calls, list...)
	}
	return append(calls, p.After...)
}

const (
	beforePrefix = "before:"
	afterPrefix  = "after:"
)

// String returns the text that Parse reads. The text can be passed to go test -run: its only character with a meaning
// in a regular expression is the dot, which also matches itself.
func (p Program) String() string {
	var parts []string
	if len(p.Before) > 0 {
		parts = append(parts, beforePrefix+callsText(p.Before))
	}
	if p.Crowd() {
		parts = append(parts, fmt.Sprintf("%d@%s", len(p.Beside), callsText(p.Beside[0])))
	} else {
		for _, calls := range p.Beside {
			parts = append(parts, callsText(calls))
		}
	}
	if len(p.After) > 0 {
		parts = append(parts, afterPrefix+callsText(p.After))
	}
	return strings.Join(parts, ";")
}

func callsText(calls []Call) string {
	var texts []string
	for _, call := range calls {
		text := call.Operation
		if call.Repeat > 1 {
			text = fmt.Sprintf("%dx%s", call.Repeat, text)
		}
		last := len(call.Choices)
		for last > 0 && call.Choices[last-1] == 0 {
			last-- // a choice that is left out is 0
		}
		for _, choice := range call.Choices[:last] {
			text += "." + strconv.Itoa(choice)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ",")
}

// maxCount limits how often a call is made, and the number of goroutines of a crowd.
const maxCount = 1000

// Parse reads the text of a program.
func Parse(text string) (Program, error) {
	var p Program
	for part := range strings.SplitSeq(text, ";") {
		target := &p.Before
		rest, ok := strings.CutPrefix(part, beforePrefix)
		if !ok {
			if rest, ok = strings.CutPrefix(part, afterPrefix); ok {
				target = &p.After
			}
		}
		if ok {
			calls, err := parseCalls(rest)
			if err != nil {
				return Program{}, err
			}
			*target = append(*target, calls...)
			continue
		}
		times, calls, crowd := strings.Cut(part, "@")
		count := 1
		if crowd {
			var err error
			if count, err = parseCount(times); err != nil {
				return Program{}, fmt.Errorf("%q: %w", part, err)
			}
			part = calls
		}
		list, err := parseCalls(part)
		if err != nil {
			return Program{}, err
		}
		for range count {
			p.Beside = append(p.Beside, list)
		}
	}
	if p.Crowd() {
		for _, list := range p.Beside {
			if len(list) != 1 || callsText(list) != callsText(p.Beside[0]) {
				return Program{}, fmt.Errorf("%q: more than %d goroutines must make the same single call",
					text, MaxCrowdless)
			}
		}
	}
	return p, nil
}

func parseCount(text string) (int, error) {
	count, err := strconv.Atoi(text)
	if err != nil || count < 1 || count > maxCount {
		return 0, fmt.Errorf("%q must be a number from 1 to %d", text, maxCount)
	}
	return count, nil
}

func parseCalls(text string) ([]Call, error) {
	var calls []Call
	for word := range strings.SplitSeq(text, ",") {
		parts := strings.Split(word, ".")
		call := Call{Operation: parts[0]}
		number, operation, ok := strings.Cut(call.Operation, "x")
		if ok && number != "" && strings.Trim(number, digits) == "" {
			var err error
			if call.Repeat, err = parseCount(number); err != nil {
				return nil, fmt.Errorf("%q: %w", word, err)
			}
			call.Operation = operation
		}
		if call.Operation == "" || Key(call.Operation) != call.Operation {
			return nil, fmt.Errorf("%q is not a call, such as Put.1 or 100xPut.1", word)
		}
		for _, choice := range parts[1:] {
			number, err := strconv.Atoi(choice)
			if err != nil || number < 0 || number > maxCount {
				return nil, fmt.Errorf("%q: the choice %q must be a number from 0 to %d", word, choice, maxCount)
			}
			call.Choices = append(call.Choices, number)
		}
		calls = append(calls, call)
	}
	return calls, nil
}

const digits = "0123456789"

// Key converts a name to a valid Call.Operation: characters other than letters, digits and underscores are replaced,
// and the result does not begin with a digit.
func Key(name string) string {
	key := strings.Map(func(r rune) rune {
		if r == '_' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, name)
	if key != "" && strings.ContainsRune(digits, rune(key[0])) {
		key = "_" + key
	}
	return key
}
