package recheck

import (
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/message"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

var (
	lineInKey = regexp.MustCompile(`:\d+\b`)
	fileInKey = regexp.MustCompile(`\S+\.go:`)
)

// resembles reports whether f may be the recorded failure after an edit. The two may differ in the file, the line or
// the message, but only in one of these, as is common after an incomplete fix. Resemblance only decides which runs
// count against a fix. To be reported as the same failure, or to be accepted, a failure must have the same
// verdict.Identity.
func resembles(p gotest.Package, recorded, f explore.Failure) bool {
	// WithoutLine returns an identity without source positions. Its Waits names the functions in which goroutines wait,
	// Phrases has the words of the whole message, and Form has the first words without values.
	a, b := verdict.WithoutLine(p, &recorded), verdict.WithoutLine(p, &f)
	a.Waits, a.Phrases = b.Waits, b.Phrases
	equalWithout := func(part *regexp.Regexp) bool {
		return part.ReplaceAllString(recorded.Key, "") == part.ReplaceAllString(f.Key, "")
	}
	if recorded.Key == f.Key {
		a.Form = b.Form
		return a.Agrees(b)
	}
	return verdict.Stored{Failure: &recorded}.IsExit(&f) ||
		recorded.Function == f.Function && a.Agrees(b) && (equalWithout(lineInKey) || equalWithout(fileInKey))
}

// sought returns the versions of the failure that is looked for: as an earlier run has reported it, and as its file
// records it.
func (s *session) sought() (forms []explore.Failure) {
	if s.Seen != nil {
		forms = append(forms, *s.Seen)
	}
	if s.Seen == nil || !run.HasGuessedKey(s.File) {
		recorded := *verdict.CauseOf(s.File)
		recorded.Key = s.currentKey(recorded.Key)
		forms = append(forms, recorded)
	}
	return forms
}

// isWanted reports whether a failure resembles the failure that is looked for, and is no other accepted failure.
func (s *session) isWanted(f explore.Failure) bool {
	isLike := func(recorded explore.Failure) bool { return resembles(s.pkg, recorded, f) }
	return slices.ContainsFunc(s.sought(), isLike) && !s.isAccepted(f)
}

// isRecorded reports whether a failure has the identity of the failure that is looked for.
func (s *session) isRecorded(f explore.Failure) bool {
	return s.stored.Failure != nil && s.stored.MayBe(&f, nil) ||
		slices.ContainsFunc(s.sought(), func(recorded explore.Failure) bool {
			return recorded.Key == f.Key && verdict.WithoutLine(s.pkg, &recorded).Agrees(verdict.WithoutLine(s.pkg, &f))
		})
}

// isVariant reports whether a wanted failure of a Go test has another message than the recorded failure, or other
// goroutines that wait.
func (s *session) isVariant(f *explore.Failure) bool {
	// Guessed says that the file's key was derived from the test's output, which is not reliable.
	if f == nil || s.stored.Failure == nil || s.stored.Guessed || s.isRecorded(*f) {
		return false
	}
	return !s.hasMessage(f) || verdict.WithoutLine(s.pkg, f).Waits != verdict.WithoutLine(s.pkg, s.stored.Failure).Waits
}

// hasMessage reports whether a failure's message has the same words as the recorded message, apart from its values, or
// is an error that wraps the recorded message.
func (s *session) hasMessage(f *explore.Failure) bool {
	now, recorded := verdict.IdentityOf(s.pkg, f).Form, verdict.IdentityOf(s.pkg, verdict.CauseOf(s.File)).Form
	// A Gist is the beginning of a message without its values.
	return message.Gist{strings.Fields(now)}.Wraps(message.Gist{strings.Fields(recorded)})
}

// usePackage finds the recorded failure and the accepted failures in the package of a Go test.
func (s *session) usePackage(p gotest.Package) {
	s.pkg, s.stored = p, run.StoredIn(p, s.File)
	for _, file := range s.Accepted {
		s.accepted = append(s.accepted, run.StoredIn(p, file))
	}
}
