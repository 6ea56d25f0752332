package sqltext

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Token is a part of a statement.
type Token struct {
	Text     string
	Constant bool // a literal, or the value of a parameter
	spaced   bool // after white space or a comment
}

// Name returns a keyword or an identifier in lower case, without quotes.
func (t Token) Name() string {
	if len(t.Text) > 2 && t.Text[0] == '[' {
		return strings.ToLower(t.Text[1 : len(t.Text)-1])
	}
	return strings.ToLower(strings.Trim(t.Text, "\"`"))
}

// Tokens is a statement without its comments.
type Tokens []Token

// Ellipsis is the last token of a statement that is cut off.
const Ellipsis = "…"

// Tokens splits the first 8 KiB of a statement into tokens, and replaces placeholders such as $1 and ? by the values in
// parameters.
func (d *Dialect) Tokens(sql string, parameters []string) (all Tokens) {
	const maxBytes = 8 << 10
	isCut := len(sql) > maxBytes
	sql = strings.ToValidUTF8(sql[:min(len(sql), maxBytes)], "?")
	for spaced, questionMarks := false, 0; sql != ""; {
		kind, size := d.Scan(sql)
		number := 0
		switch {
		case kind == Space, kind == Hint:
			sql, spaced = sql[size:], len(all) > 0
			continue
		// Quoted text such as a function body may be SQL that names tables, so tokenize its content, too.
		case kind == Body:
			size = 1
		case kind == Parameter && d.Dollars:
			number, _ = strconv.Atoi(sql[1:size]) // only digits
		case kind == Parameter:
			questionMarks++
			number = questionMarks
		}
		t := Token{Printable(sql[:size]), kind == Scalar || kind == String, spaced}
		if number >= 1 && number <= len(parameters) {
			t.Text, t.Constant = parameters[number-1], true
		}
		all, sql, spaced = append(all, t), sql[size:], false
	}
	if isCut {
		all = append(all, Token{Text: Ellipsis})
	}
	return all
}

// String returns the statement on one line.
func (s Tokens) String() string {
	var b strings.Builder
	for _, t := range s {
		if t.spaced {
			b.WriteByte(' ')
		}
		b.WriteString(t.Text)
	}
	return b.String()
}

// At returns a token, or the zero value outside of the statement.
func (s Tokens) At(i int) Token {
	if i < 0 || i >= len(s) {
		return Token{}
	}
	return s[i]
}

var firstWord, valuePattern = regexp.MustCompile(`^\w*`), regexp.MustCompile(`'[^']*'?|\d+`)

// Verb returns the word with which a statement begins, in lower case.
func Verb(sql string) string { return strings.ToLower(firstWord.FindString(sql)) }

// Shape returns the first 256 bytes of a statement without strings and digits, even in names and comments. Failure
// files name faults by the hash of the shape, so the result must not change.
func Shape(sql string) string { return valuePattern.ReplaceAllString(sql[:min(len(sql), 256)], "") }

// Quote returns a value as an SQL literal: a string if the value is text, and otherwise in the dialect's hexadecimal
// format.
func (d *Dialect) Quote(value []byte) string {
	if !IsText(value) {
		return fmt.Sprintf(d.BytesFormat, value)
	}
	return "'" + strings.ReplaceAll(oneLine(string(value)), "'", "''") + "'"
}

// IsText reports whether bytes can be printed to a terminal.
func IsText(b []byte) bool {
	isControl := func(r rune) bool { return !unicode.IsPrint(r) && !unicode.IsSpace(r) }
	return utf8.Valid(b) && !bytes.ContainsFunc(b, isControl)
}

// Printable returns a text on one line, in Go's syntax if it has control characters.
func Printable(text string) string {
	if !IsText([]byte(text)) {
		return strconv.Quote(text)
	}
	return oneLine(text)
}

// oneLine replaces each line break, with the white space around it, by a space.
func oneLine(text string) string {
	if !strings.ContainsAny(text, "\r\n\t\v\f") {
		return text
	}
	return strings.Join(strings.Fields(text), " ")
}
