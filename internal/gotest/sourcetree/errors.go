package sourcetree

import (
	"errors"
	"fmt"
)

// InPlaceAdvice tells the user how to search a test that cannot run under the rule.
const InPlaceAdvice = "pass --in-place in a checkout that you can throw away"

// A RefusedError says that a run has tried to change a file of the user, and so is neither a pass nor a failure.
type RefusedError struct {
	path           string // as the user knows it
	isInRepository bool
	noCopy         error // why the run has had no copy, if it should have had one
}

func (e *RefusedError) Error() string {
	where := "outside of its repository and the temporary folders"
	if e.noCopy != nil {
		where = fmt.Sprintf("and the repository cannot be copied: %v", e.noCopy)
	} else if e.isInRepository {
		where = "by a path that leads out of its private copy, such as an absolute one"
	}
	return fmt.Sprintf("it writes %s, %s; let it write below t.TempDir(), or %s", e.path, where, InPlaceAdvice)
}

// Refused reports whether an error has a RefusedError.
func Refused(err error) bool {
	_, ok := errors.AsType[*RefusedError](err)
	return ok
}

// ErrHalted is the error for each run after one that has written in place, and has not cleaned up.
var ErrHalted = errors.New("no further run starts")

// haltedBy returns an ErrHalted for a test. kept is its TMPDIR, or "" if that was empty.
func haltedBy(test, kept string) error {
	if kept != "" {
		kept = ", and what it has left in " + kept
	}
	return fmt.Errorf("%w, because %s has written in place and has ended without its cleanup; check your files%s",
		ErrHalted, test, kept)
}

var errUnenforced = errors.New("on this system, nothing can keep child processes, C code or plain go test from " +
	"changing your files, so such runs take place one at a time, as with --in-place")
