package yamlfile

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

const notAComment = "a comment starts with # in YAML, and JSON has none"

// syntaxError translates an error of the YAML library to a description of the mistake and its correction.
func (f *file) syntaxError(err error) error {
	var found *yaml.LoadError
	if !errors.As(err, &found) {
		return &Error{File: f.name, Text: err.Error()}
	}
	at := Place{found.Mark.Line, found.Mark.Column}
	began := Place{found.ContextMark.Line, found.ContextMark.Column}
	mistake := func(at Place, format string, args ...any) error {
		return &Error{File: f.name, Place: at, Text: fmt.Sprintf(format, args...) + f.lookalikeWarning(at.Line)}
	}
	character := f.character(at)
	for line := at.Line - 1; line <= at.Line; line++ {
		if strings.HasPrefix(strings.TrimSpace(f.line(line)), "//") {
			return mistake(Place{line, 1}, notAComment)
		}
	}
	switch message := found.Message; {
	case strings.Contains(message, "tab character"), strings.Contains(message, "cannot start any token") &&
		character == "\t":
		return mistake(at, "a tab indents this line: YAML allows only spaces there")
	case strings.HasPrefix(strings.TrimSpace(f.line(at.Line)), "```"):
		return mistake(at, "a line of Markdown: remove it")
	case strings.Contains(message, "cannot start any token"):
		return mistake(at, "a value cannot start with %s: put it in quotes", character)
	case strings.Contains(message, "mapping values are not allowed"):
		return mistake(at, `a colon is not allowed here: put a value that has ": " in it in quotes, or check how `+
			"this line and the one before it are indented")
	case strings.Contains(message, "expected ',' or"):
		return mistake(at, "the %s of line %d is not closed before this: close it, and put a value that has one "+
			"of , [ ] { } in it in quotes", f.character(began), began.Line)
	case strings.Contains(message, "did not find expected key"):
		return mistake(at, "not a key that lines up with those before it: check how this line is indented, and "+
			"the quotes of the value before it")
	case strings.Contains(message, "expected node content"):
		return mistake(at, "a value is missing here, or a [ or { before it is not closed")
	case strings.Contains(message, "expected '-' indicator"):
		return mistake(at, "does not line up with the items of the list before it: check how this line is indented")
	case strings.Contains(found.ContextMsg, "quoted scalar") && strings.Contains(message, "end of stream"):
		return mistake(began, "the quote that starts here is not closed")
	case strings.Contains(message, "unknown escape"):
		return mistake(at, `in double quotes a backslash starts an escape: write \\, or use single quotes`)
	case strings.Contains(message, "could not find expected ':'"):
		return mistake(began, "a key without a colon: write key: value")
	case strings.Contains(message, "unknown anchor"), strings.Contains(found.ContextMsg, "scanning an a"):
		return mistake(at, "no anchor of this name stands before it: put a text that starts with * or & in quotes")
	case strings.Contains(message, "incompatible YAML"):
		return mistake(at, "%%YAML must be 1.2 or 1.1")
	case strings.Contains(message, "depth"):
		return mistake(at, "lists and mappings stand in each other more than %d deep", maxDepth)
	}
	return mistake(at, "%s", found.Message)
}

// character returns the character at a position, or nothing.
func (f *file) character(at Place) string {
	if line := []rune(f.line(at.Line)); at.Column >= 1 && at.Column <= len(line) {
		return string(line[at.Column-1])
	}
	return ""
}
