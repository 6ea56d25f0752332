package results

import (
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"
)

// ciCommand matches a line that GitHub Actions would execute, such as "::error::text".
var ciCommand = regexp.MustCompile(`^(\s*):(:.*::)`)

// OneLine sanitizes an untrusted name or message, so that it can be printed within a line or at its beginning: it
// cannot start another line, or be taken for a command to a CI system.
func OneLine(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) {
			return '\ufffd'
		}
		return r
	}, text)
	return ciCommand.ReplaceAllString(text, "${1}\ufffd$2")
}

// Clock describes a wall clock that is off by a second or more. The reference is the job's clock, which continues the
// clock of the gate that accepted the job.
type Clock struct {
	Worker     string  `json:"worker,omitempty" jsonschema:"missing for a gate that has continued the job"`
	Datacenter string  `json:"datacenter,omitempty"`
	AheadMS    float64 `json:"ahead_ms" jsonschema:"of the gate's clock; negative if it is behind"`
}

// String says how far the clock is off.
func (c Clock) String() string {
	ahead := Duration(c.AheadMS).Round(100 * time.Millisecond)
	distance := ahead.String() + " ahead of"
	if ahead < 0 {
		distance = (-ahead).String() + " behind"
	}
	if c.Worker == "" {
		return "after a failover or a suspension, the clock of the gate is " + distance + " the job's"
	}
	return fmt.Sprintf("the clock of worker %s in %s is %s the gate's", c.Worker, c.Datacenter, distance)
}
