// Package sqltext scans SQL, and formats values for reports. Any input is valid: errors are left to the server.
//
// A Dialect describes the quotes and comments of a database. Its Scan serves both the splitting of scripts and the
// Tokens from which reports are made. There is no grammar, and settings of a session that change the meaning of
// quotes, such as ANSI_QUOTES, are not followed.
//
//simvet:outside it serves the host of a cluster, and tests
package sqltext

import (
	"cmp"
	"regexp"
	"strings"
)

// Dialect has the lexical rules in which databases differ.
type Dialect struct {
	StringQuotes   string         // the characters that enclose a string
	NameQuote      byte           // the character that encloses an identifier
	Prefix         *regexp.Regexp // the words that may begin a string, in which backslashes then escape
	Backslashes    bool           // Backslashes escape in all strings.
	Dollars        bool           // $1 is a parameter instead of ?, and $tag$ encloses a string.
	HexNumbers     bool
	BytesFormat    string // the fmt format of a literal for binary data
	NestedComments bool
	HashComments   bool // # begins a comment, and -- does so only before white space.
	Hints          bool // The server reads /*! */, /*M! */ and /*+ */.
	// AllForms enables the further forms that SQLite accepts: `a` and [a] are names, too, and ?1, :a, @a and $a are
	// parameters.
	AllForms bool
}

// SQLite returns the dialect of SQLite, for both its statements and the schema in its files.
func SQLite() *Dialect {
	return &Dialect{StringQuotes: "'", NameQuote: '"', HexNumbers: true, AllForms: true}
}

// Kind is the class of a token.
type Kind int

// The kinds.
const (
	Other Kind = iota // a word or a symbol
	Space             // white space or a comment
	Hint              // a comment that the server reads; see Dialect.Hints
	Parameter
	Scalar // a number, TRUE or FALSE
	String
	QuotedName
	Body // quoted text that may be SQL: between tagged dollar quotes, or without an end
)

var dollarQuote = regexp.MustCompile(`^\$([\pL_][\pL\d_]*)?\$`)

// Scan returns the kind and the length of the token with which SQL begins. The SQL must not be empty.
func (d *Dialect) Scan(sql string) (Kind, int) {
	const digits, hexDigits = "0123456789", "0123456789abcdefABCDEF"
	skip := func(from int, set string) int { return len(sql) - len(strings.TrimLeft(sql[from:], set)) }
	switch c, space := sql[0], d.SpaceSize(sql); {
	case space > 0:
		return Space, space
	case d.isHint(sql) && sql[2] != '!' && d.commentSize(sql) > 0:
		return Hint, d.commentSize(sql)
	case c == d.NameQuote, c == '`' && d.AllForms:
		return scanThrough(sql, sql[:1], QuotedName)
	case c == '[' && d.AllForms:
		return scanThrough(sql, "]", QuotedName)
	case strings.IndexByte("?:@$", c) >= 0 && d.AllForms:
		return Parameter, len(sql) - len(strings.TrimLeftFunc(sql[1:], isWordRune))
	case (c == 'x' || c == 'X') && d.AllForms && strings.HasPrefix(sql[1:], "'"):
		return scanString(sql, 1, false)
	case strings.IndexByte(d.StringQuotes, c) >= 0:
		return scanString(sql, 0, d.Backslashes)
	case c == '?' && !d.Dollars:
		return Parameter, 1
	case c == '$' && d.Dollars && skip(1, digits) > 1:
		return Parameter, skip(1, digits)
	case d.Dollars && strings.HasPrefix(sql, "$$"):
		return scanThrough(sql, "$$", String)
	case c == '$' && d.Dollars && dollarQuote.MatchString(sql):
		return scanThrough(sql, dollarQuote.FindString(sql), Body)
	case c == '$' || !isWordRune(rune(c)):
		return Other, 1
	case d.HexNumbers && strings.HasPrefix(sql, "0x") && skip(2, hexDigits) > 2:
		return Scalar, skip(2, hexDigits)
	case c >= '0' && c <= '9':
		size := skip(0, digits)
		if strings.HasPrefix(sql[size:], ".") && skip(size+1, digits) > size+1 {
			size = skip(size+1, digits)
		}
		return Scalar, size
	}
	word := sql[:len(sql)-len(strings.TrimLeftFunc(sql, isWordRune))]
	switch {
	case strings.HasPrefix(sql[len(word):], "'") && d.Prefix != nil && d.Prefix.MatchString(word):
		return scanString(sql, len(word), true)
	case strings.EqualFold(word, "true"), strings.EqualFold(word, "false"):
		return Scalar, len(word)
	}
	return Other, len(word)
}

func isWordRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '_' || r == '$' || r > 127
}

// scanThrough reads text without escapes that begins and ends with a quote.
func scanThrough(sql, quote string, kind Kind) (Kind, int) {
	if size := strings.Index(sql[len(quote):], quote); size >= 0 {
		return kind, size + 2*len(quote)
	}
	return Body, len(sql)
}

// scanString reads a string whose first quote is at an offset.
func scanString(sql string, from int, backslashes bool) (Kind, int) {
	for at, quote := from+1, sql[from]; at < len(sql); at++ {
		switch {
		case sql[at] == '\\' && backslashes, sql[at] == quote && at+1 < len(sql) && sql[at+1] == quote:
			at++
		case sql[at] == quote:
			return String, at + 1
		}
	}
	return Body, len(sql)
}

func (d *Dialect) isHint(sql string) bool {
	return d.Hints && (strings.HasPrefix(sql, "/*!") || strings.HasPrefix(sql, "/*M!") || strings.HasPrefix(sql, "/*+"))
}

// SpaceSize returns the length of the white space or the comment with which SQL begins, or 0.
func (d *Dialect) SpaceSize(sql string) int {
	switch {
	case strings.HasPrefix(sql, "#") && d.HashComments,
		strings.HasPrefix(sql, "--") && (!d.HashComments || len(sql) == 2 || sql[2] <= ' '):
		return cmp.Or(strings.IndexByte(sql, '\n')+1, len(sql))
	case strings.HasPrefix(sql, "/*") && !d.isHint(sql):
		return d.commentSize(sql)
	}
	return len(sql) - len(strings.TrimLeft(sql, " \t\r\n\f"))
}

// commentSize returns the length of the /* */ comment with which SQL begins. It returns 0 for a comment without an end,
// and leaves that error to the server.
func (d *Dialect) commentSize(sql string) int {
	for at, depth := 2, 1; at+1 < len(sql); at++ {
		switch pair := sql[at : at+2]; {
		case pair == "/*" && d.NestedComments:
			depth, at = depth+1, at+1
		case pair == "*/" && depth == 1:
			return at + 2
		case pair == "*/":
			depth, at = depth-1, at+1
		}
	}
	return 0
}
