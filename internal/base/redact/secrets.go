package redact

import (
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"
)

// Hidden is shown in place of a secret.
const Hidden = "***"

// maxLearned bounds the values that Secrets learns from texts. Further credentials are hidden only where their names
// identify them.
const maxLearned = 1000

// Secrets has values that are hidden wherever they occur: escaped, in base64 or hexadecimal, or cut off. A common value
// (a short or usual word; see IsCommon) is hidden only where it is the whole value of a field. A nil *Secrets hides
// nothing. Its methods are safe for concurrent use, except for the methods that add values.
type Secrets struct {
	known  []secret
	common []string // declared values for which IsCommon is true
}

type secret struct {
	value   string
	encoded []string // see encodingsOf
}

// New returns the secrets that a user has declared.
func New(declared ...string) *Secrets {
	s := &Secrets{}
	s.Declare(declared...)
	return s
}

// Clone returns secrets that can learn further values independently.
func (s *Secrets) Clone() *Secrets {
	if s == nil {
		return nil
	}
	return &Secrets{slices.Clip(s.known), slices.Clip(s.common)}
}

// Declare adds values, and the credentials within them, such as the password of a URL.
func (s *Secrets) Declare(values ...string) {
	for _, value := range values {
		if IsCommon(value) && value != "" {
			s.common = append(s.common, value)
		}
		s.add(value)
		s.Learn(value)
	}
}

// Add adds the values of other secrets.
func (s *Secrets) Add(other *Secrets) {
	for _, k := range other.known {
		s.add(k.value)
	}
	s.common = append(s.common, other.common...)
}

func (s *Secrets) add(value string) {
	if IsCommon(value) || slices.ContainsFunc(s.known, func(k secret) bool { return k.value == value }) {
		return
	}
	s.known = append(s.known, secret{value, encodingsOf(value)})
}

func (s *Secrets) learn(found []Field) {
	for _, f := range found {
		if len(s.known) < maxLearned && !strings.Contains(f.Value, "${") && !strings.Contains(f.Value, Hidden) {
			s.add(strings.TrimSuffix(strings.Trim(f.Value, `"`), ellipsis))
		}
	}
}

// LearnValue adds the value of a column or a variable if its name says that it is a secret, and else the credentials
// within it.
func (s *Secrets) LearnValue(name, value string) {
	s.learn(FindInValue(name, value))
}

// Learn adds the credentials of a message, a log or a statement.
func (s *Secrets) Learn(text string) { s.learn(credentials(text, true)) }

// Error wraps err in an error whose text has no secrets. It returns nil if err is nil.
func (s *Secrets) Error(err error) error {
	if s == nil || err == nil {
		return err
	}
	return hiddenError{err, s}
}

type hiddenError struct {
	cause   error
	secrets *Secrets
}

func (e hiddenError) Error() string { return e.secrets.Hide(e.cause.Error()) }
func (e hiddenError) Unwrap() error { return e.cause }

// Mask returns a text without the values that s has.
func (s *Secrets) Mask(text string) string { return replace(text, s.occurrences(text)) }

// Hide returns a message, a log or a statement without the values that s has, and without any other credentials.
func (s *Secrets) Hide(text string) string {
	if s == nil {
		return text
	}
	return s.hide(text, credentials(text, true))
}

// hide replaces with Hidden the found fields of a text, other occurrences of their values, and the values that s has.
func (s *Secrets) hide(text string, found []Field) string {
	if len(found) > 0 {
		s = s.Clone()
		s.learn(found)
	}
	return replace(text, append(found, s.occurrences(text)...))
}

// replace puts Hidden in the place of fields, which may overlap.
func replace(text string, found []Field) string {
	if len(found) == 0 {
		return text
	}
	slices.SortFunc(found, func(a, b Field) int { return a.Start - b.Start })
	var out strings.Builder
	done := 0
	for _, f := range found {
		if f.Start >= done {
			out.WriteString(text[done:f.Start] + Hidden)
		}
		done = max(done, f.End)
	}
	return out.String() + text[done:]
}

// occurrences returns where a text has the values of s.
func (s *Secrets) occurrences(text string) []Field {
	if s == nil || len(s.known)+len(s.common) == 0 {
		return nil
	}
	return searchDecodings(text, func(layer string) (found []Field) {
		for i := range s.known {
			found = s.known[i].appendOccurrences(found, layer)
		}
		if len(s.common) > 0 {
			scan(layer, func(f Field, _ place) {
				if slices.Contains(s.common, f.Value) && (len(f.Value) >= minWord-1 || IsSecretName(f.Name)) {
					found = append(found, f)
				}
			})
		}
		return found
	})
}

const (
	ellipsis = "…"
	// minCut is the shortest part of a truncated value that is hidden if it stands beside an ellipsis. At the end of a
	// line, where no ellipsis shows the truncation, the part must be twice as long.
	minCut = 5
)

func (k *secret) appendOccurrences(found []Field, text string) []Field {
	head := k.value[:min(len(k.value), minCut)]
	for start := index(text, head, 0); start >= 0; start = index(text, head, start+1) {
		n := commonPrefix(text[start:], k.value)
		rest := text[start+n:]
		isCut := strings.HasPrefix(rest, ellipsis) || strings.HasPrefix(rest, "...") ||
			n >= 2*minCut && (rest == "" || rest[0] == '\n')
		if n == len(k.value) && (n >= minSubstring || isWholeWord(text, start, start+n)) || n < len(k.value) && isCut {
			found = append(found, Field{Value: k.value, Start: start, End: start + n})
		}
	}
	for _, mark := range [...]string{ellipsis, "..."} {
		for at := index(text, mark, 0); at >= 0; at = index(text, mark, at+1) {
			if start := at + len(mark); start+minCut <= len(text) {
				found = k.appendEnd(found, text, start)
			}
		}
	}
	for _, encoded := range k.encoded {
		for start := index(text, encoded, 0); start >= 0; start = index(text, encoded, start+len(encoded)) {
			found = append(found, Field{Value: k.value, Start: start, End: start + len(encoded)})
		}
	}
	return found
}

// appendEnd adds a field if the text at start, just after an ellipsis, has a later part of the value.
func (k *secret) appendEnd(found []Field, text string, start int) []Field {
	if at := strings.Index(k.value, text[start:start+minCut]); at >= 0 {
		n := commonPrefix(text[start:], k.value[at:])
		if at+n == len(k.value) || strings.HasPrefix(text[start+n:], ellipsis) {
			return append(found, Field{Value: k.value, Start: start, End: start + n})
		}
	}
	return found
}

// index is strings.Index from a position on.
func index(text, part string, from int) int {
	if i := strings.Index(text[from:], part); i >= 0 {
		return from + i
	}
	return -1
}

func commonPrefix(a, b string) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

func isWholeWord(text string, start, end int) bool {
	return (start == 0 || !isWordByte(text[start-1])) && (end == len(text) || !isWordByte(text[end]))
}

// encodingsOf returns how a value appears in SQL, in hexadecimal and in base64. Base64 encodes groups of three bytes,
// so a value has three forms within a longer text. These forms omit the first and last characters if those also depend
// on the bytes around the value.
func encodingsOf(value string) (all []string) {
	if strings.Contains(value, "'") {
		all = append(all, strings.ReplaceAll(value, "'", "''"))
	}
	if len(value) <= minCut {
		return all
	}
	digits := hex.EncodeToString([]byte(value))
	all = append(all, digits, strings.ToUpper(digits))
	for before := range 3 {
		for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
			whole := encoding.EncodeToString(append(make([]byte, before), value...))
			all = append(all, whole[(8*before+5)/6:8*(before+len(value))/6])
		}
	}
	return slices.Compact(all)
}
