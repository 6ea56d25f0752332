package message

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// maxMessage is how many bytes of a message are compared.
const maxMessage = 64 << 10

var (
	// token matches a bracket, or the text between two separators.
	token = regexp.MustCompile("[][{}]|[^][{}\\s\\p{Z}\"'`,:;=()<>*&!?]+")
	// escape matches an escape sequence in a quoted text, as in JSON that was printed with %q.
	escape = regexp.MustCompile(`\\["nt]`)
	// wordForm matches three or more letters. Shorter words do not count, because random values often contain them.
	wordForm = regexp.MustCompile(`^\pL[\pL._-]+\pL$`)
	// wordValue matches the values that are written as words: booleans, nil, and the parts of a date.
	wordValue = regexp.MustCompile(`^(true|false|nil|null|(time\.)?(Jan(uary)?|Feb(ruary)?|Mar(ch)?|Apr(il)?|May|` +
		`June?|July?|Aug(ust)?|Sep(tember)?|Oct(ober)?|(Nov|Dec)(ember)?|(Mon|Tues?|Wed(nes)?|Thu(rs)?|Fri|` +
		`Sat(ur)?|Sun)(day)?))$`)
	// runtimeText matches what the runtime adds to a message: the remarks on a panic, and a dump of goroutines.
	runtimeText = regexp.MustCompile(`\[recovered[^]]*\]|(?s:goroutine \d+ \[.*)`)
	// diffContext matches an unchanged line of a diff of values. Which of these lines are shown depends on the values.
	diffContext = regexp.MustCompile(`^(\(|\.\.\. |@@)|[,{[(]$`)
)

// Phrases returns the words of a whole message, including the words in lists, structs, JSON and diffs. Only words that
// occur in the program (v.has) count. A phrase is the set of words in a line, or in a pair of brackets within that
// line. The result is the sorted set of phrases, so it does not depend on the order of a list, or on how often the list
// repeats an element.
func (v *Vocabulary) Phrases(text string) string {
	text = runtimeText.ReplaceAllString(text[:min(len(text), maxMessage)], "")
	phrases, isWord, depth := map[string]bool{}, map[string]bool{}, 0
	for _, line := range withoutUnchanged(strings.Split(text, "\n")) {
		sign, words := signOf(line), []string(nil)
		endPhrase := func() {
			if len(words) > 0 {
				slices.Sort(words)
				phrases[sign+strings.Join(slices.Compact(words), " ")], words = true, nil
			}
		}
		line = escape.ReplaceAllString(line, `"`)
		for _, at := range token.FindAllStringIndex(line, -1) {
			word := strings.Trim(line[at[0]:at[1]], "+-._")
			isQuoted := strings.HasSuffix(line[:at[0]], `"`) && strings.HasPrefix(line[at[1]:], `"`)
			switch {
			case word == "[", word == "{":
				depth++
				if depth == 1 {
					endPhrase()
				}
			case word == "]", word == "}":
				depth = max(depth-1, 0)
				if depth == 0 {
					endPhrase()
				}
			case isQuoted && depth == 0 && sign == "": // a quoted value, which the function Words omits, too
			case isWord[word] || wordForm.MatchString(word) && !wordValue.MatchString(word) && v.has(word):
				isWord[word], words = true, append(words, word)
			}
		}
		endPhrase()
	}
	return strings.Join(slices.Sorted(maps.Keys(phrases)), "; ")
}

// signOf returns "-" or "+" for a line that a diff removes or adds, and otherwise nothing.
func signOf(line string) string {
	if line == "" || line[0] != '-' && line[0] != '+' || strings.HasPrefix(line[1:], line[:1]) {
		return ""
	}
	return line[:1]
}

// withoutUnchanged trims lines, and leaves out the lines that a diff shows as context, or has only moved.
func withoutUnchanged(lines []string) []string {
	contentOf := func(line string) string { return strings.TrimSuffix(strings.TrimSpace(line[1:]), ",") }
	added := map[string]int{} // negative for a line that is removed more often than it is added
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
		switch signOf(lines[i]) {
		case "+":
			added[contentOf(lines[i])]++
		case "-":
			added[contentOf(lines[i])]--
		}
	}
	return slices.DeleteFunc(lines, func(line string) bool {
		switch signOf(line) {
		case "+":
			return added[contentOf(line)] <= 0
		case "-":
			return added[contentOf(line)] >= 0
		}
		return len(added) > 0 && diffContext.MatchString(line)
	})
}
