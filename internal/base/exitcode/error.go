package exitcode

import "fmt"

// Error is an error with the exit code that it leads to.
type Error struct {
	Code int
	Err  error // nil if the cause was already reported
}

// With returns err with an exit code. If err is nil, the command exits with the code and prints nothing more.
func With(code int, err error) error { return &Error{Code: code, Err: err} }

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }
