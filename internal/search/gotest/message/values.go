package message

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Values has the values, such as numbers, in the message of a failed test. Its keys are slots, which identify a
// position in the message. A slot is named after the word before it, so a value keeps its slot if a list before it
// grows. All values of a list share one slot, and are sorted.
type Values map[string]string

var (
	// machineSpecific matches what differs between machines, checkouts or versions of the code, even if it is the same
	// in all runs of a search: lines of source, pointers, ports, dates and times of day.
	machineSpecific = regexp.MustCompile(`\S+\.go:\d+|\b0x[0-9a-f]{6,}|` +
		`(\d+(\.\d+){3}|localhost|\[[0-9a-f]*:[0-9a-f]*:\w*\]):\d+|` +
		`\d{4}[-/]\d\d[-/]\d\d|T?\d\d:\d\d:\d\d[.\d]*Z?( ?[-+]\d\d:?\d\d)?|m=[-+][.\d]+`)
	// keyword matches the values that are written as words.
	keyword = regexp.MustCompile(`^(true|false|nil|null)$`)
)

// Values returns the values that Phrases leaves out: numbers, names with digits, booleans, nil, and quoted words that
// occur in the test binary. Paths do not count as values, and neither does what machineSpecific matches.
func (v *Vocabulary) Values(text string) Values {
	text = runtimeText.ReplaceAllString(text[:min(len(text), maxMessage)], "")
	slots := map[string][]string{}
	for _, line := range withoutUnchanged(strings.Split(text, "\n")) {
		sign := signOf(line)
		line = escape.ReplaceAllString(machineSpecific.ReplaceAllString(line, " "), `"`)
		v.addValues(slots, sign, line)
	}
	values := Values{}
	for slot, all := range slots {
		slices.Sort(all)
		values[slot] = strings.TrimSpace(strings.Join(all, " "))
	}
	return values
}

// addValues adds the values of a line to their slots. sign is "-" or "+" if a diff removes or adds the line, and
// otherwise empty.
func (v *Vocabulary) addValues(slots map[string][]string, sign, line string) {
	word, count, depth := sign, 0, 0 // word is the latest word outside of brackets, and count the values after it.
	slot := ""
	for _, at := range token.FindAllStringIndex(line, -1) {
		text := strings.TrimRight(line[at[0]:at[1]], ".")
		isQuoted := strings.HasSuffix(line[:at[0]], `"`) && strings.HasPrefix(line[at[1]:], `"`)
		isWord := wordForm.MatchString(text) && !wordValue.MatchString(text) && !(isQuoted && depth == 0 && sign == "")
		hasDigit := strings.ContainsAny(text, "0123456789")
		if depth == 0 {
			slot = fmt.Sprint(word, " ", count)
		}
		switch {
		case text == "[", text == "{":
			if depth == 0 { // An empty list has a slot, too.
				slots[slot], count = append(slots[slot], ""), count+1
			}
			depth++
		case text == "]", text == "}":
			depth = max(depth-1, 0)
		case strings.ContainsAny(text, `/\`) && strings.ContainsFunc(text, unicode.IsLetter):
		case isWord && !v.has(text):
		case isWord && depth == 0:
			word, count = sign+text, 0
		case isWord: // the name of a field
			slot = sign + "." + text
		case hasDigit, keyword.MatchString(text), isQuoted && v.has(text):
			slots[slot] = append(slots[slot], text)
			if depth == 0 {
				count++
			}
		}
	}
}

// Common returns the values that another message has in the same slots.
func (values Values) Common(other Values) Values {
	common := maps.Clone(values)
	maps.DeleteFunc(common, func(slot, value string) bool {
		now, ok := other[slot]
		return !ok || now != value
	})
	return common
}

// List returns the different values in sorted order, for people.
func (values Values) List() []string {
	all := slices.Compact(slices.Sorted(maps.Values(values)))
	return slices.DeleteFunc(all, func(value string) bool { return value == "" })
}
