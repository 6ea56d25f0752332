package assertions

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// The kinds of assertions.
const (
	always              = "Always"
	alwaysOrUnreachable = "AlwaysOrUnreachable"
	sometimes           = "Sometimes"
	reachable           = "Reachable"
	unreachable         = "Unreachable"
)

// Broken reports whether the report of an assertion fails its run.
func Broken(a overlay.Assertion) bool { return !a.Held && CanFail(a.Kind) }

// Reached returns the report of a run that has reached a state.
func Reached(state string) overlay.Assertion {
	return overlay.Assertion{Kind: reachable, Name: state, Held: true}
}

// CanFail reports whether an assertion of a kind fails a run in which it is false.
func CanFail(kind string) bool { return kind != sometimes && kind != reachable }

// demanded reports whether assertions of a kind must hold in some run.
func demanded(kind string) bool { return kind == always || kind == sometimes || kind == reachable }

// library is a package with assertions.
type library struct {
	path           string
	reportEnvVar   string // the environment variable that names the file for the library's reports
	nameArgFromEnd int    // which argument has an assertion's name, counted from the end: 1 is the last
	// parse reads a line of the report file. ok is false for a line that is not about an assertion.
	parse func(line []byte) (a overlay.Assertion, ok bool)
}

// libraries lists the packages with assertions. Packages that share a variable are adjacent.
var libraries = []library{
	{"github.com/windtunnel/windtunnel/assert", "WINDTUNNEL_ASSERTIONS", 1, parseOwn},
	{"github.com/windtunnel/windtunnel/sim/assert", "WINDTUNNEL_ASSERTIONS", 1, parseOwn},
	{"github.com/antithesishq/antithesis-sdk-go/assert", "ANTITHESIS_SDK_LOCAL_OUTPUT", 2, parseAntithesis},
}

// kindOf returns the kind of assertion that a function of a library makes, or "". Antithesis has variants such as
// AlwaysLessThan and SometimesAll.
func kindOf(function string) string {
	for _, kind := range []string{alwaysOrUnreachable, always, sometimes, reachable, unreachable} {
		if strings.HasPrefix(function, kind) {
			return kind
		}
	}
	return ""
}

// parseOwn parses a report line of windtunnel's own assertion packages.
func parseOwn(line []byte) (a overlay.Assertion, ok bool) {
	_, err := fmt.Sscanf(string(line), "%s %t %q %q %d", &a.Kind, &a.Held, &a.Name, &a.File, &a.Line)
	return a, err == nil
}

// withoutCgo is the name of an assertion of the Antithesis SDK itself, which fails in a program that is built without
// cgo. That matters only on Antithesis's own machines, so it is ignored.
const withoutCgo = "Go application under test compiled with CGO enabled"

func parseAntithesis(line []byte) (a overlay.Assertion, ok bool) {
	var report struct {
		Assert struct {
			Kind      string `json:"display_type"`
			Message   string
			Hit       bool // false if the line only declares the assertion
			Condition bool
			Details   json.RawMessage
			Location  struct {
				File string
				Line int `json:"begin_line"`
			}
		} `json:"antithesis_assert"`
	}
	if json.Unmarshal(line, &report) != nil {
		return a, false
	}
	r := report.Assert
	a = overlay.Assertion{
		Kind: kindOf(r.Kind), Name: r.Message, Held: r.Condition, File: r.Location.File, Line: r.Location.Line,
	}
	if Broken(a) && bytes.Contains(r.Details, []byte(":")) { // neither null nor {}
		a.Details = string(r.Details)
	}
	return a, r.Hit && a.Kind != "" && a.Name != withoutCgo
}
