package dbwire

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Access is the data that a statement touches, as far as its text shows. It is an estimate for reports, and never
// decides whether a run fails.
type Access struct {
	Read, Written []string // tables, or keys of Redis
	// Values has the constants that select or fill rows, by column.
	Values map[string]string

	locks      bool // it reads FOR UPDATE or FOR SHARE
	deletes    bool
	inserts    bool
	changes    []string // the columns that it updates
	overwrites []string // those that it sets to a constant
	mentions   []string // all its names, and "*"
}

// Conflicts reports whether two statements may touch the same row, and one of them writes it.
func (a Access) Conflicts(b Access) bool {
	return (overlap(a.Written, b.Written) || overlap(a.Written, b.Read) || overlap(a.Read, b.Written)) && a.sameRows(b)
}

// sameRows reports whether no constant tells the rows of two statements apart.
func (a Access) sameRows(b Access) bool {
	for column, value := range a.Values {
		if other, ok := b.Values[column]; ok && other != value {
			return false
		}
	}
	return true
}

// sharesConstant reports whether two statements have the same value for some column.
func (a Access) sharesConstant(b Access) bool {
	for column, value := range a.Values {
		if other, ok := b.Values[column]; ok && other == value {
			return true
		}
	}
	return false
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

// token is a part of an SQL statement.
type token struct {
	text     string
	spaced   bool // white space or a comment precedes it
	constant bool
}

// name returns a keyword or an identifier in lower case, without quotes.
func (t token) name() string { return strings.ToLower(strings.Trim(t.text, "\"`")) }

var tokenPattern = regexp.MustCompile(`(?s)^(?:` +
	`(\s+|--[^\n]*|/\*.*?\*/)|` + // space
	`(\$\d+)|` + // a parameter
	`([eE]'(?:[^'\\]|\\.|'')*'|'(?:[^']|'')*'|\$\$.*?\$\$|\d+(?:\.\d+)?|(?i:true|false)\b)|` + // a constant
	`"[^"]*"|[\pL_][\pL\d_$]*|.)`)

// mysqlTokenPattern has the same groups. Double quotes enclose a string there, and /*! */ is no comment.
var mysqlTokenPattern = regexp.MustCompile(`(?s)^(?:` +
	`(\s+|--(?:[ \t][^\n]*|\r?\n|$)|#[^\n]*|/\*(?:[^!].*?)??\*/)|` +
	`(\?)|` +
	`((?:[xXbBnN]|_[a-z\d]+)?'(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.|"")*"|0x[[:xdigit:]]+|\d+(?:\.\d+)?|` +
	`(?i:true|false)\b)|` +
	"`[^`]*`|" + `[\pL_][\pL\d_$]*|.)`)

// maxSQL is how many bytes of a statement are read.
const maxSQL = 8 << 10

// tokenize splits a statement of PostgreSQL, and puts the parameters in their places.
func tokenize(sql string, parameters []string) []token {
	return tokenizeBy(tokenPattern, sql, parameters)
}

// mysqlTokens is tokenize for MySQL.
func mysqlTokens(sql string, parameters []string) []token {
	return tokenizeBy(mysqlTokenPattern, sql, parameters)
}

func tokenizeBy(pattern *regexp.Regexp, sql string, parameters []string) (tokens []token) {
	const space, parameter, constant = 1, 2, 3
	unnumbered := 0 // It counts the question marks.
	sql = strings.ToValidUTF8(sql[:min(len(sql), maxSQL)], "?")
	for spaced := false; sql != ""; {
		match := pattern.FindStringSubmatch(sql)
		sql = sql[len(match[0]):]
		if match[space] != "" {
			spaced = len(tokens) > 0
			continue
		}
		t := token{text: printable(match[0]), spaced: spaced, constant: match[constant] != ""}
		number, _ := strconv.Atoi(strings.TrimPrefix(match[parameter], "$")) // 0 for other tokens
		if match[parameter] == "?" {
			unnumbered++
			number = unnumbered
		}
		if number >= 1 && number <= len(parameters) {
			t.text, t.constant = parameters[number-1], true
		}
		tokens, spaced = append(tokens, t), false
	}
	return tokens
}

func join(tokens []token) string {
	var b strings.Builder
	for _, t := range tokens {
		if t.spaced {
			b.WriteByte(' ')
		}
		b.WriteString(t.text)
	}
	return b.String()
}

// statementText gives safe access to the tokens around one.
type statementText []token

func (s statementText) at(i int) token {
	if i < 0 || i >= len(s) {
		return token{}
	}
	return s[i]
}

// table returns the name that begins at a token, without its schema, and the index after it.
func (s statementText) table(i int) (name string, end int) {
	for s.at(i+1).text == "." {
		i += 2
	}
	return s.at(i).name(), i + 1
}

// assigned reports whether "column = constant" begins at a token, and is no part of a larger expression.
func (s statementText) assigned(i int) bool {
	return s.at(i+1).text == "=" && s.at(i+2).constant && !strings.ContainsAny(s.at(i+3).text, "+-*/|")
}

// accessOf estimates what a statement touches.
func accessOf(text statementText) Access {
	a := Access{Values: map[string]string{}}
	clause, alternatives := "", false
	for i, t := range text {
		before := text.at(i - 1).name()
		table, end := text.table(i + 1)
		switch name := t.name(); {
		case t.constant:
		case name == "update" && text.at(i-2).name() == "duplicate": // MySQL has ON DUPLICATE KEY UPDATE.
			clause = "set"
		case (name == "update" || name == "share") && (before == "for" || before == "key"),
			name == "share" && before == "in" && table == "mode":
			a.locks = true
		case name == "update" && (table == "ignore" || table == "low_priority"):
			table, _ = text.table(end)
			a.Written = append(a.Written, table)
		case name == "update" && before != "do",
			name == "from" && (before == "delete" || text.at(0).name() == "delete" && a.Written == nil):
			a.Written, a.deletes = append(a.Written, table), a.deletes || name == "from"
		case name == "into" && table != "@":
			a.Written, a.inserts = append(a.Written, table), true
			a.noteInserted(text[min(end, len(text)):])
		case name == "from", name == "join":
			a.Read = append(a.Read, table)
		case name == "set", name == "where", name == "returning":
			clause = name
		case name == "or":
			alternatives = true
		case clause == "set" && text.at(i+1).text == "=":
			a.changes = append(a.changes, name)
			delete(a.Values, name) // An upsert also meets a row that has another value here.
			if text.assigned(i) {
				a.overwrites = append(a.overwrites, name)
			}
		case clause == "where" && text.assigned(i):
			a.Values[name] = strings.Trim(text.at(i+2).text, `'"`)
		default:
			a.mentions = append(a.mentions, name)
		}
	}
	if alternatives {
		clear(a.Values)
	}
	return a
}

// noteInserted reads "(a, b) VALUES (1, 2)", if that is a single row of constants.
func (a *Access) noteInserted(text statementText) {
	values := slices.IndexFunc(text, func(t token) bool { return t.name() == "values" })
	if values < 0 || text.at(0).text != "(" || text.at(2*values+1).text == "," {
		return
	}
	for i := 1; i < values && text.at(values+1+i).constant; i += 2 {
		a.Values[text[i].name()] = strings.Trim(text.at(values+1+i).text, `'"`)
	}
}
