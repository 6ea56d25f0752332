package verdict

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Stored is the failure of a file, which an earlier version may have written. A change to the key of some failures adds
// their old key to Verdict.formerKeys, and says here which files can have that. Replays, accepted.yaml and merges then
// follow the change.
type Stored struct {
	*explore.Failure
	Guessed bool // the version has derived keys from the output of tests
}

// MayHaveFormerKey reports whether the failure may have another key now. 78240dc7 has named a data race after the
// outermost line of its goroutine, and 80e9fd14 each exit of a node after the node.
func (s Stored) MayHaveFormerKey() bool {
	return s.Guessed || SymptomOf(s.Failure) == DataRace || isNodeEnd(s.Failure)
}

// IsExit reports whether the stored failure is an exit with the key of its node, and f the same exit with its line.
func (s Stored) IsExit(f *explore.Failure) bool {
	return isNodeEnd(s.Failure) && SymptomOf(f) == Exits && wordingOf(s.Failure) == wordingOf(f)
}

func isNodeEnd(f *explore.Failure) bool { return !f.Invariant && nodeEndKey.MatchString(f.Key) }

// wordingOf returns the wording of the line that tells a failure from others of its symptom.
func wordingOf(f *explore.Failure) string {
	message := strings.TrimSpace(nodeEndLine.ReplaceAllString(f.Message, ""))
	if SymptomOf(f) == Exits || isNodeEnd(f) { // The program has said why in the end.
		message = message[strings.LastIndexByte(message, '\n')+1:]
	}
	return findings.Wording(message)
}

// FormerKeys returns the keys that the version of the file may have given to the failure of a run with an output.
func (s Stored) FormerKeys(v Verdict, output []byte) []string {
	switch {
	case v.Failure == nil:
	case s.Guessed && Logged(output, s.Key):
		return append([]string{s.Key, v.Failure.Key}, v.formerKeys...)
	case s.Guessed:
		return append([]string{v.Failure.Key}, v.formerKeys...)
	case SymptomOf(v.Failure) == DataRace && strings.Contains(s.Message, v.Failure.Function+"()"):
		return v.formerKeys
	case s.IsExit(v.Failure):
		return v.formerKeys
	}
	return nil
}

// Is reports whether a failure with former keys is the stored one, in unchanged code. All races of a goroutine had one
// key, so the stored report must also have the line of the access.
func (s Stored) Is(f *explore.Failure, formerKeys []string) bool {
	if !slices.Contains(formerKeys, s.Key) {
		return false
	}
	file, line, _ := findings.Position(f)
	return s.Guessed || isNodeEnd(s.Failure) || strings.Contains(s.Message, "/"+path.Base(file)+":"+line+" ")
}

var (
	lineNumber    = regexp.MustCompile(`:\d+\b`)
	nodeEndKey    = regexp.MustCompile(`^node \S+ ends$`)
	nodeEndLine   = regexp.MustCompile(`^node \S+ has ended by itself.*`)
	closureNumber = regexp.MustCompile(`\.func[\d.]+$`)
)

// MayBe reports whether the failure of the file's replay may be the stored one after an edit, which can move it to
// another line or file, or rename its function.
func (s Stored) MayBe(f *explore.Failure, formerKeys []string) bool {
	moved := func(key string) bool {
		return lineNumber.ReplaceAllString(key, "") == lineNumber.ReplaceAllString(s.Key, "")
	}
	switch {
	case s.Same(f), slices.ContainsFunc(formerKeys, moved):
		return true
	case s.Invariant || f.Invariant || SymptomOf(s.Failure) != SymptomOf(f):
		return false
	case SymptomOf(f) == "":
		return s.Guessed || wordingOf(s.Failure) == wordingOf(f)
	case SymptomOf(f) == DataRace: // All races have one wording.
		return closureNumber.ReplaceAllString(s.Function, "") == closureNumber.ReplaceAllString(f.Function, "")
	}
	return moved(f.Key) && wordingOf(s.Failure) == wordingOf(f)
}
