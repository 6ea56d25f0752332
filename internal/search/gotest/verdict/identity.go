package verdict

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Identity says which failure a run has. Two failures of one version of the code are the same if their identities are
// equal. Searches, shrinking, replays, accepted.yaml, merges of shards, the confirmation of findings and `windtunnel
// verify` all use it.
type Identity struct {
	Key     string // the kind of the failure, and its line
	Subtest string // the name of the subtest, without random numbers
	Form    string // the words at the beginning of the message, without its values
	Phrases string // the words of the whole message; see message.Vocabulary.Phrases
	Waits   string // the sorted lines at which the goroutines of a deadlock or a leak wait, each once
	// AcceptedBy tells apart failures that differ only in the values of their messages, if an accepted failure file
	// covers only some of these failures. Only run.Test.Identity sets it.
	AcceptedBy string
}

// IdentityOf returns the identity of a failure of a package's tests. It reads only what a failure file keeps.
func IdentityOf(p gotest.Package, f *explore.Failure) Identity {
	if listsOperations(f) {
		return Identity{Key: f.Key, Form: programForm(p, f)}
	}
	text := decidingText(f)
	return Identity{
		Key: f.Key, Subtest: withoutRandomNumbers(f.Subtest), Form: p.Vocabulary.Form(text),
		Phrases: p.Vocabulary.Phrases(text), Waits: strings.Join(waitsOf(f, waitPosition), " "),
	}
}

// Same reports whether two failures have the same identity. Either may be nil.
func Same(p gotest.Package, a, b *explore.Failure) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Key == b.Key && IdentityOf(p, a) == IdentityOf(p, b)
}

// WithoutLine returns the identity of a failure without the source positions, which an edit can change. Its key has no
// positions, and its Waits has the functions in which goroutines wait instead of their lines.
func WithoutLine(p gotest.Package, f *explore.Failure) Identity {
	id := IdentityOf(p, f)
	if !f.Invariant {
		id.Key = positionPattern.ReplaceAllString(id.Key, "")
	}
	if id.Waits != "" {
		id.Waits = strings.Join(waitsOf(f, waitFunction), " ")
	}
	return id
}

// Positions returns the lines that the identity names, each as FILE:LINE.
func (id Identity) Positions() []string {
	return positionPattern.FindAllString(id.Key+" "+id.Waits, -1)
}

// WithoutPhrases returns the identity with only the beginning of its message.
func (id Identity) WithoutPhrases() Identity {
	id.Phrases = ""
	return id
}

// Agrees is like equality, but allows one identity to have only a part of its subtest's name. That happens if it comes
// from an older failure file, or from the output of plain go test.
func (id Identity) Agrees(other Identity) bool {
	isWithin := func(inner, outer string) bool { return outer == "" || strings.HasPrefix(inner, outer+"/") }
	if isWithin(id.Subtest, other.Subtest) || isWithin(other.Subtest, id.Subtest) {
		id.Subtest = other.Subtest
	}
	return id == other
}

// If a run has a second failure, one of these prefixes introduces it after the message of the first.
const (
	laterFailure   = "\nthen: "
	earlierFailure = "\nthe test has also failed at "
)

var (
	positionPattern = regexp.MustCompile(`\S+\.go:\d+`)
	storeKey        = regexp.MustCompile(`\.go:\d+: `)
	waitPosition    = regexp.MustCompile(` is at (\S.*?:\d+) \(`)
	waitFunction    = regexp.MustCompile(`(\S+?)(?:\.func[\d.]+)? is at \S.*?:\d+ \(`)
	longNumber      = regexp.MustCompile(`(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{8,}|\d{5,}`)
)

// listsOperations reports whether a failure comes from an invariant, from cluster.Store or from ops.Check. The messages
// of these failures list generated operations, which differ from run to run.
func listsOperations(f *explore.Failure) bool {
	return f.Invariant || storeKey.MatchString(f.Key) || repeatHintPattern.MatchString(f.Message)
}

// ownMessage returns the message of a failure without the added text about a second failure of its run, or about the
// exit of its node.
func ownMessage(f *explore.Failure) string {
	text, _, _ := strings.Cut(f.Message, laterFailure)
	text, _, _ = strings.Cut(text, earlierFailure)
	return strings.TrimSpace(nodeEndLine.ReplaceAllString(text, ""))
}

// decidingText returns the part of a message that distinguishes a failure from other failures with the same key.
func decidingText(f *explore.Failure) string {
	switch s, text := symptomIn(f.Key), ownMessage(f); {
	case s == Exits, isNodeEnd(f): // The last line of the program says why it has exited.
		return text[strings.LastIndexByte(text, '\n')+1:]
	case s.crash():
		return text
	// The message is only stacks, or the whole output.
	case s != "", f.Key == noEnd, f.Key == unknownKey, failedTest.MatchString(text):
		return ""
	default:
		return text
	}
}

// waitsOf applies the pattern part to each place that the message of a deadlock or a leak lists. It returns the
// matches, sorted and without repetitions.
func waitsOf(f *explore.Failure, part *regexp.Regexp) []string {
	if s := symptomIn(f.Key); s != Deadlock && s != Leak {
		return nil
	}
	return slices.Compact(matches(part, ownMessage(f)))
}

// withoutRandomNumbers returns the name of a subtest without its seeds, ports, addresses and times. Short numbers,
// round numbers and powers of two stay, because they tell the rows of a table apart.
func withoutRandomNumbers(subtest string) string {
	return longNumber.ReplaceAllStringFunc(subtest, func(text string) string {
		if n, err := strconv.ParseUint(text, 10, 64); err == nil && (n%1000 == 0 || n&(n-1) == 0 || n&(n+1) == 0) {
			return text
		}
		return "#"
	})
}
