package narrative

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Origin says whose code a line is.
type Origin string

// The origins. A line of the standard library has the empty origin.
const (
	Product    Origin = "product" // The line is in the module under test, but not in a test file.
	Dependency Origin = "dependency"
	Test       Origin = "test"
)

func (o Origin) inModule() bool { return o == Product || o == Test }

// OriginOf returns the origin of a file.
func OriginOf(p gotest.Package, file string) Origin {
	below, inModule := strings.CutPrefix(filepath.ToSlash(file), filepath.ToSlash(p.Module)+"/")
	switch {
	case file == "", p.IsStandardFile(file):
		return ""
	case gotest.IsTestFile(file):
		return Test
	case inModule && !strings.HasPrefix(below, "vendor/"):
		return Product
	}
	return Dependency
}

// OwnFrame returns the index of the innermost frame in the module under test, or -1.
func OwnFrame(p gotest.Package, stack []overlay.Frame) int {
	return slices.IndexFunc(stack, func(f overlay.Frame) bool { return OriginOf(p, f.File).inModule() })
}

// site is the line by which a report names an operation: the innermost line of the module on the stack, or else the
// innermost line of a dependency.
type site struct {
	overlay.Frame
	origin Origin
	// caller is the line of the product that calls the function of the site, if there is one.
	caller overlay.Frame
	// inTest is the innermost line of a test file on the stack, if there is one. callback reports that the product or a
	// dependency has called the function that contains this line.
	inTest   overlay.Frame
	callback bool
	// called is the function that the line calls, or empty for an operation of the language.
	called string
	// primitive is the function of the standard library that synchronises, or empty for an operation of the language.
	primitive string
	// indirect reports that a dependency is between the line and the primitive.
	indirect bool
	// fails reports that the operation is part of a failed check.
	fails bool
	// incidental reports that the operation only guards the test's log or a sync.Pool, so it cannot affect the outcome
	// of a race.
	incidental bool
	// file describes the operation if it is a file operation; see overlay.Taken.File.
	file []string
}

// siteOfPoint is like siteOf, and adds the point's file operation. If the stack has only frames of the standard
// library, the site is a line of that library.
func (t narrator) siteOfPoint(point overlay.Taken) *site {
	s := t.siteOf(point.Stack)
	if s.File == "" {
		s.called, s.Frame = t.Package.LibrarySite(point.Stack)
	}
	s.file = point.File
	return s
}

func (t narrator) siteOf(stack []overlay.Frame) *site {
	s := &site{}
	var innermost overlay.Frame
	s.primitive, innermost = t.Package.CallSite(stack)
	s.Frame, s.called = innermost, s.primitive
	if own := OwnFrame(t.Package, stack); own > 0 {
		s.Frame, s.called = stack[own], gotest.ShortFunction(stack[own-1].Function)
	}
	s.origin, s.indirect = OriginOf(t.Package, s.File), s.Frame != innermost
	at := slices.Index(stack, s.Frame) + 1
	if at > 0 && at < len(stack) && OriginOf(t.Package, stack[at].File) == Product {
		s.caller = stack[at]
	}
	for _, f := range stack {
		origin := OriginOf(t.Package, f.File)
		if origin == Test && s.inTest.File == "" {
			s.inTest = f
		}
		s.callback = s.callback || s.inTest.File != "" && (origin == Product || origin == Dependency)
	}
	s.fails = failsCheck(stack)
	s.incidental = strings.HasPrefix(s.primitive, "testing.") ||
		slices.ContainsFunc(stack, func(f overlay.Frame) bool { return strings.HasPrefix(f.Function, "sync.(*Pool)") })
	return s
}

// line identifies the site among the sites of all runs.
type line struct {
	file   string
	number int
	// operation tells apart several file operations at one line, such as "open" and "write" in os.WriteFile.
	operation string
}

func (s *site) line() line {
	if s.file != nil {
		return line{s.File, s.Line, s.file[0]}
	}
	return line{file: s.File, number: s.Line}
}

// unlocks reports whether the operation releases a lock. Reports prefer to show the line that has taken the lock.
func (s *site) unlocks() bool { return !s.indirect && strings.HasSuffix(s.primitive, "Unlock") }

// onlyReads reports whether the call is logically a read, such as RLock or ctx.Err, even if it locks or counts inside.
func (s *site) onlyReads() bool {
	cancels := strings.Contains(s.primitive, ".func") // a closure of package context is a cancel function
	return strings.HasSuffix(s.primitive, ".RLock") || strings.HasSuffix(s.primitive, ".RUnlock") ||
		strings.HasSuffix(s.primitive, ".Load") || strings.HasPrefix(s.primitive, "context.") && !cancels
}

// functionName returns the name of a function without its package: "Pool.Close" for "a/b.(*Pool[...]).Close".
func functionName(function string) string {
	_, name, _ := strings.Cut(gotest.ShortFunction(withoutTypeArguments(function)), ".")
	return withoutReceiverMarks(name)
}

func withoutReceiverMarks(name string) string {
	return strings.NewReplacer("(*", "", ")", "").Replace(withoutTypeArguments(name))
}

func withoutTypeArguments(function string) string { return strings.ReplaceAll(function, "[...]", "") }
