package equivalence

import (
	"regexp"
	"strings"
	"unicode"
)

// This file splits texts, such as database cells, into words, and recognizes the words that are random in each run.
const (
	datePattern = `\d{4}-\d\d-\d\d`
	timePattern = `\d\d:\d\d(?::\d\d(?:\.\d+)?)?`
	zonePattern = `(?:Z| ?[+-]\d\d(?::?\d\d)?)`
	uuidPattern = `[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`
	// addressPattern keeps the digits around the colon from being taken for a time.
	addressPattern = `\d+(?:\.\d+){3}:\d+`
)

var (
	// wholeWord matches UUIDs, dates, addresses and times, which are one word each, whatever surrounds them.
	wholeWord = regexp.MustCompile(uuidPattern + `|` + datePattern + `(?:[T ]` + timePattern + zonePattern + `?)?|` +
		addressPattern + `|` + timePattern)
	// plainWord includes the punctuation of base64 and bcrypt, so that a random token is always one word.
	plainWord       = regexp.MustCompile(`[\pL\pN_+/.-]+`)
	spaces          = regexp.MustCompile(`\s+`)
	digits          = regexp.MustCompile(`\d+`)
	quantityPattern = regexp.MustCompile(`^-?[\d.]+(e[+-]?\d+|[nµum]?s)?$`)
	longNumber      = regexp.MustCompile(`^-?\d{15,}$`)
)

// splitWords cuts a text into words and what stands between them. Joined, they are the text again.
func splitWords(text string) (words []string) {
	if text != "" && strings.TrimLeft(text, "0123456789abcdefghijklmnopqrstuvwxyz") == "" { // Most cells are like this.
		return []string{text}
	}
	return splitAround(wholeWord, text, func(rest string) []string {
		return splitAround(plainWord, rest, splitSpaces)
	})
}

// splitSpaces separates white space from punctuation, which may belong to a random value.
func splitSpaces(text string) []string { return splitAround(spaces, text, keep) }

// splitDigits cuts a word such as INV-0017 into its numbers and what stands between them.
func splitDigits(word string) []string { return splitAround(digits, word, keep) }

func keep(text string) []string { return []string{text} }

// splitAround cuts a text into the matches of a pattern and the stretches between them, in order. Each of those
// stretches is cut further by split.
func splitAround(pattern *regexp.Regexp, text string, split func(string) []string) (parts []string) {
	end := 0
	for _, match := range pattern.FindAllStringIndex(text, -1) {
		if match[0] > end {
			parts = append(parts, split(text[end:match[0]])...)
		}
		parts, end = append(parts, text[match[0]:match[1]]), match[1]
	}
	if end < len(text) {
		parts = append(parts, split(text[end:])...)
	}
	return parts
}

// sameLayout reports whether two texts differ only in their words, and not in what stands between them.
func sameLayout(a, b []string) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] && (!plainWord.MatchString(a[i]) || !plainWord.MatchString(b[i])) {
			return false
		}
	}
	return true
}

// commonEnds returns the words with which both texts begin, and the words with which both end.
func commonEnds(a, b []string) (prefix, suffix string) {
	head, tail, most := 0, 0, min(len(a), len(b))
	for head < most && a[head] == b[head] {
		head++
	}
	for head+tail < most && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	prefix, suffix = strings.Join(a[:head], ""), strings.Join(a[len(a)-tail:], "")
	const maxByChance = 2 // Two random values may begin or end with this many equal characters.
	if end := strings.LastIndexByte(prefix, ' ') + 1; len(prefix)-end <= maxByChance {
		prefix = prefix[:end]
	}
	if attached, _, _ := strings.Cut(suffix, " "); len(attached) <= maxByChance {
		suffix = suffix[len(attached):]
	}
	return prefix, suffix
}

// areTokens reports whether two samples of a random value look so unpredictable that the value never repeats by chance.
// Measurements and JSON web tokens do not qualify: they often repeat within a second.
func areTokens(a, b string) bool {
	const minDifferent = 6
	different := 0
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			different++
		}
	}
	return different >= minDifferent && isToken(a) && isToken(b) && similarLength(a, b)
}

// isToken reports whether a text has the form of a random token. It needs minMixed characters if it has a digit, and
// otherwise minPlain. "eyJ" begins a JSON web token.
func isToken(text string) bool {
	const minMixed, minPlain = 8, 16
	switch {
	case strings.HasPrefix(text, "eyJ"), strings.ContainsFunc(text, unicode.IsSpace):
		return false
	case quantityPattern.MatchString(text):
		return longNumber.MatchString(text)
	}
	return len(text) >= minPlain || len(text) >= minMixed && digits.MatchString(text)
}

func similarLength(a, b string) bool { return 3*len(a) >= 2*len(b) && 3*len(b) >= 2*len(a) }

// haveCommonNumber reports whether two samples of a token, split at punctuation, have an equal part that ends in
// digits. It ignores UUIDs, whose equal parts are timestamps, and fewer than four digits after letters, which are
// usually a version.
func haveCommonNumber(a, b string) bool {
	const uuidSize, uuidHyphens, minSuffix = 36, 4, 4
	if len(a) == uuidSize && strings.Count(a, "-") == uuidHyphens {
		return false
	}
	own, others := strings.FieldsFunc(a, unicode.IsPunct), strings.FieldsFunc(b, unicode.IsPunct)
	for i, part := range own[:min(len(own), len(others))] {
		letters := strings.TrimRight(part, "0123456789")
		if part == others[i] && (letters == "" || len(part)-len(letters) >= minSuffix) {
			return true
		}
	}
	return false
}
