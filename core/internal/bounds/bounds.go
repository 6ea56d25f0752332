// Package bounds has the error for a setting that is out of its range.
//
// A Validate method returns it, and the validator of a job turns it into an error about the key of the job file. The
// parts stay separate until then, so that nobody has to parse the message.
//
// It is for settings with a minimum and a maximum only.
package bounds

import (
	"cmp"
	"fmt"
)

// Error reports a value outside its range. Value, Min and Max are formatted for the user.
type Error struct {
	Field           string // in lower case, such as "maximum age"
	Value, Min, Max string
}

// Check returns an *Error unless value is between lowest and highest, inclusive.
func Check[T cmp.Ordered](field string, value, lowest, highest T) error {
	if lowest <= value && value <= highest {
		return nil
	}
	return &Error{field, fmt.Sprint(value), fmt.Sprint(lowest), fmt.Sprint(highest)}
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s is %s, must be %s to %s", e.Field, e.Value, e.Min, e.Max)
}
