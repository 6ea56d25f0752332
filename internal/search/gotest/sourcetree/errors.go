package sourcetree

import (
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// InPlaceAdvice tells the user how to search a test that cannot run without changing the user's files.
const InPlaceAdvice = "pass --in-place in a checkout that you can throw away"

// A Writer is the code whose write to a file was refused. The zero value says that the code is not known.
type Writer struct {
	Line      string // such as "config.go:12"
	IsInStart bool   // the code is called by an init function or by TestMain, and so has no testing.T
}

// A RefusedError says that a run has tried to change one of the user's real files, and so does not count as a pass.
type RefusedError struct {
	Writer
	path        string // as the user knows it
	child       string // the child process that has written, if any; see writes.Record
	privateKind mode   // the kind of private folder (repository copy or home folder) meant to stand in for the path
	noCopy      error  // why the run did not get that private folder
}

func (e *RefusedError) Error() string {
	who, at := "it", " at "
	if e.child != "" {
		who, at = "its child process "+e.child, " while the test is at "
	}
	at += e.Line
	if e.Line == "" {
		at = ""
	}
	where := "outside of its repository, its home folder and the temporary folders"
	advice := "let it write below t.TempDir()"
	if e.IsInStart {
		advice = "let it write below os.TempDir()"
	}
	switch {
	case e.path == writes.Unreadable:
		where = "as happens when a process changes its user"
		advice = "run the search with the capability SYS_PTRACE"
	case e.noCopy != nil:
		where = fmt.Sprintf("and cannot get a private folder for that: %v", e.noCopy)
	case e.privateKind == withCopy:
		where, advice = "by a path that leads out of its private copy", "use a path that is relative to the package"
	case e.privateKind == withHome:
		where = "by a path that leads out of its private home folder"
		if e.child == "" { // A child process may have the path from anywhere, as go install has it from GOPATH.
			advice = "take the path from os.UserHomeDir()"
		}
	}
	return fmt.Sprintf("%s writes %s%s, %s; %s, or %s", who, e.path, at, where, advice, InPlaceAdvice)
}

// Refused reports whether an error wraps a RefusedError.
func Refused(err error) bool {
	_, ok := errors.AsType[*RefusedError](err)
	return ok
}

// ErrHalted is the error for every run that follows a run which has written to the user's own folders and has not
// cleaned up.
var ErrHalted = errors.New("no further run starts")

// haltedBy returns an ErrHalted for a test. kept is the test's TMPDIR, or "" if that folder was empty.
func haltedBy(test, kept string) error {
	if kept != "" {
		kept = ", and what it has left in " + kept
	}
	return fmt.Errorf("%w, because %s has written in place and has ended without its cleanup; check your files%s",
		ErrHalted, test, kept)
}

var errUnenforced = errors.New("on this system, nothing can keep child processes, C code or plain go test from " +
	"changing your files, so such runs take place one at a time, as with --in-place")
