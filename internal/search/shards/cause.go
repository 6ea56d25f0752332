package shards

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Cause identifies a bug: failures are one finding if their causes are equal. In doubt, causes are kept distinct,
// because reporting a bug twice costs less than hiding one bug behind another.
type Cause struct {
	Scope     string `json:"scope,omitempty"` // the scenario, test or package within which Key is unique; empty: all
	Key       string `json:"key"`
	Invariant bool   `json:"invariant,omitempty"`
	Function  string `json:"function,omitempty"`
	// The message without its variable parts; tells apart checks that share a key.
	Wording string `json:"wording,omitempty"`
	// Variant is a hash of what else identifies the failure of a Go test. It is empty in records before revision 7. If
	// a later version of windtunnel compares more details of a failure, it appends a further hash.
	Variant string `json:"variant,omitempty"`
}

// CauseOf returns the cause of a failure whose key is an invariant or a line of the program, whichever scenario has met
// it. A key that is neither, such as "deadlock", says too little: it is compared only within its scenario.
func CauseOf(scenario string, f *explore.Failure) Cause {
	c := Cause{Key: f.Key, Invariant: f.Invariant, Function: f.Function}
	if _, _, ok := findings.Position(f); !ok && !f.Invariant {
		c.Scope = scenario
		return c
	}
	c.Wording = findings.Wording(f.Message)
	return c
}

// CauseWithin returns the cause of a failure that is compared only within a test or package, by its key.
func CauseWithin(scope string, f *explore.Failure) Cause {
	return Cause{Scope: scope, Key: f.Key, Invariant: f.Invariant, Function: f.Function}
}

var nonName = regexp.MustCompile(`[^A-Za-z0-9]+`)

func (c Cause) failure() explore.Failure {
	return explore.Failure{Key: c.Key, Invariant: c.Invariant, Function: c.Function}
}

// place returns the cause without its line number and its wording, which an edit or another schedule may change.
func (c Cause) place() Cause {
	f := c.failure()
	if _, line, ok := findings.Position(&f); ok {
		c.Key = strings.TrimSuffix(c.Key, line)
	}
	c.Wording = ""
	return c
}

// asKnownTo returns c as the version of windtunnel that recorded earlier would have seen it, so that the two can be
// compared: if the Variant of earlier is a prefix of c's Variant, the rest is cut off.
func (c Cause) asKnownTo(earlier Cause) Cause {
	if strings.HasPrefix(c.Variant, earlier.Variant) {
		c.Variant = earlier.Variant
	}
	return c
}

// id returns a file name for the cause, without an extension.
func (c Cause) id() string {
	const maxName = 60
	name := strings.Trim(nonName.ReplaceAllString(c.Key, "-"), "-")
	hash := sha256.Sum256(fmt.Appendf(nil, "%q %q %t %q %q", c.Scope, c.Key, c.Invariant, c.Function, c.Wording))
	return strings.TrimLeft(fmt.Sprintf("%s-%x", name[:min(len(name), maxName)], hash[:4]), "-")
}
