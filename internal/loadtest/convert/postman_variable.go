package convert

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/internal/base/redact"
)

// Limits of the expansion of variables, which may contain each other.
const (
	maxVariableDepth = 19 // as in Postman
	maxExpandedText  = load.MaxBody
	maxExpandedTotal = 32 << 20 // bytes that are written for all texts, at all depths
	maxEnvVariables  = 1000
)

// scope resolves the variables of a Postman collection.
type scope struct {
	defined  map[string]*node  // variables that the collection defines
	provided map[string]string // variables that scripts have set so far, with their names in the job
	values   names             // makes the names in provided unique
	required envNames          // the environment variables that stand for Postman's variables
	empty    []string          // environment variables that may override empty variables of the collection
	unknown  []string          // dynamic variables without an equivalent, in the current request
	written  int               // bytes that expansion has produced; see maxExpandedTotal
	err      error             // the first error; nothing is expanded after it
}

func newScope(variables *node) *scope {
	return &scope{
		defined: byKey(variables), provided: map[string]string{},
		values: names{"sent": true, "ok": true, "failed": true, "uuid": true, "counter": true, "now": true},
	}
}

// byKey indexes the enabled entries of a list. It does not mark them as read, so they can still be reported as not
// converted. Version 2.0 of the collection format has an id instead of a key.
func byKey(list *node) map[string]*node {
	entries := map[string]*node{}
	for _, entry := range list.items() {
		if entry.is(kindObject) && !isDisabled(entry) {
			entries[cmp.Or(entry.peekText("key"), entry.peekText("id"))] = entry
		}
	}
	return entries
}

// valueOfEntry returns the value of an entry that byKey has found, and marks its fields as read.
func valueOfEntry(entry *node) string {
	entry.field("key").markRead()
	entry.field("disabled").isTrue()
	return entry.field("value").text()
}

var variable = regexp.MustCompile(`\{\{[^{}]*\}\}`)

func variableName(reference string) string { return reference[len("{{") : len(reference)-len("}}")] }

// expand inserts the variables that have a value in the collection. The result is still in Postman's syntax.
func (s *scope) expand(text string) string {
	for range maxVariableDepth {
		size := len(text)
		expanded := variable.ReplaceAllStringFunc(text, func(reference string) string {
			name := variableName(reference)
			if s.provided[name] != "" || s.err != nil {
				return reference
			}
			value := cmp.Or(valueOfEntry(s.defined[name]), reference)
			size += len(value) - len(reference)
			if size > maxExpandedText {
				s.err = fmt.Errorf("%w: the variable %s makes a text longer than %d MiB: does it contain itself?",
					errTooLarge, name, maxExpandedText>>20)
			}
			return value
		})
		if expanded == text {
			break
		}
		s.written += size
		if s.written > maxExpandedTotal && s.err == nil {
			s.err = fmt.Errorf("%w: its variables expand to more than %d MiB", errTooLarge, maxExpandedTotal>>20)
		}
		text = expanded
		if s.err != nil {
			return ""
		}
	}
	return text
}

// fill converts a text from Postman's syntax to the syntax of the job file. at is the part of the request that has the
// text.
func (s *scope) fill(text string, at place) string {
	return s.placeholders(s.expand(text), at, escapeLiteral)
}

// placeholders converts the variables that remain in an expanded text, and escapes the text between them.
func (s *scope) placeholders(text string, at place, escape func(string) string) string {
	var out strings.Builder
	end := 0
	for _, found := range variable.FindAllStringIndex(text, -1) {
		if placeholder := s.placeholder(variableName(text[found[0]:found[1]]), at); placeholder != "" {
			out.WriteString(escape(text[end:found[0]]) + placeholder)
			end = found[1]
		}
	}
	return out.String() + escape(text[end:])
}

// dynamicVariables are Postman's dynamic variables for which a job can generate values.
var dynamicVariables = map[string]string{
	"$guid": "${uuid()}", "$randomUUID": "${uuid()}", "$timestamp": "${now}", "$isoTimestamp": "${now.iso}",
	"$randomInt": "${random.int(0,1000)}", "$randomBoolean": "${random.choice(true,false)}",
	"$randomPrice": "${random.int(0,999)}.${random.int(0,9)}${random.int(0,9)}",
	"$randomEmail": "user-${counter}@example.com", "$randomExampleEmail": "user-${counter}@example.com",
}

// namesSecret reports whether the name of a variable suggests a secret. The value is not known, so any name that ends
// in "key" counts as a secret.
func namesSecret(name string) bool {
	return redact.IsSecretHeader(name) || strings.HasSuffix(strings.ToLower(name), "key")
}

// placeholder returns what stands for a variable in the job file; "" if nothing does.
func (s *scope) placeholder(name string, at place) string {
	raw := ""
	if at == inPath {
		raw = "|raw" // the value may have several segments
	}
	defined := s.defined[name]
	switch {
	case len(s.required.byID) > maxEnvVariables:
		s.err = cmp.Or(s.err, fmt.Errorf("%w: more than %d variables have no value", errTooLarge, maxEnvVariables))
		return ""
	case s.provided[name] != "":
		return "${" + s.provided[name] + raw + "}"
	case dynamicVariables[name] != "":
		return dynamicVariables[name]
	case name == "", name[0] == '$', len(name) > load.MaxValueName:
		s.unknown = append(s.unknown, "{{"+name+"}}")
		return ""
	case defined != nil && defined.peekText("value") == "" && at != inOrigin && at != inSecret:
		// As in Postman, the environment may override an empty variable. s.required.reserve only names the environment
		// variable, whereas s.required.of also lists it as a variable that the user must set.
		env := s.required.reserve(name, name)
		s.empty = append(s.empty, env)
		return "${env." + env + ":-" + raw + "}"
	case at != inOrigin && at != inPath && at != inQuery && namesSecret(name):
		return "${secrets." + s.required.of(name, name) + "}"
	}
	return "${env." + s.required.of(name, name) + raw + "}"
}

// providedName returns the job's name for a variable that a script sets.
func (s *scope) providedName(name string) string {
	if s.provided[name] == "" {
		s.provided[name] = s.values.uniqueFor(valueName(name))
	}
	return s.provided[name]
}

func valueName(name string) string { return notInName.ReplaceAllString(name, "_") }

// takeUnknown returns the variables that could not be converted since the last call.
func (s *scope) takeUnknown() (unknown []string) {
	unknown, s.unknown = s.unknown, nil
	return unknown
}

// notes returns what the user must be told about environment variables.
func (s *scope) notes() (notes []string) {
	if len(s.required.all) > 0 {
		notes = append(notes, "Set these environment variables, which were variables of Postman: "+
			strings.Join(s.required.all, ", ")+".")
	}
	slices.Sort(s.empty)
	if len(s.empty) > 0 {
		notes = append(notes, "These variables are empty unless the environment sets them: "+
			strings.Join(slices.Compact(s.empty), ", ")+".")
	}
	return notes
}
