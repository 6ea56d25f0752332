package load

import "fmt"

// FieldError names a field of a plan, target or configuration that is out of bounds.
type FieldError struct {
	Field string // as in a job file: "rate.count"
	Value string // the refused value
	Want  string // what is allowed

	// List and Entry are the two parts of a Field like `header "Accept"`, and empty for other fields.
	List, Entry string
}

func (e *FieldError) Error() string {
	return fmt.Sprintf("%s: %s: want %s", e.Field, e.Value, e.Want)
}

func invalid(field string, value any, want string) error {
	return &FieldError{Field: field, Value: fmt.Sprint(value), Want: want}
}

func invalidEntry(list, entry string, value any, want string) error {
	return &FieldError{
		Field: list + " " + quote(entry), List: list, Entry: entry, Value: fmt.Sprint(value), Want: want,
	}
}
