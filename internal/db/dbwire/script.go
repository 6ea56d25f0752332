package dbwire

import (
	"regexp"
	"strings"
)

// Query is SQL that is sent as one message. In PostgreSQL, several statements in it form one transaction.
type Query struct {
	SQL   string
	Line  int    // Line is where it begins in its file, or 0 if it is the whole file.
	Input string // Input has the rows of COPY FROM STDIN.
}

// CopiesInput reports whether the statement reads its rows from the client.
func (q Query) CopiesInput() bool { return copyFromStdin.MatchString(q.SQL) }

var (
	copyFromStdin = regexp.MustCompile(`(?is)^copy\s.*\sfrom\s+stdin\b`)
	endOfCopy     = regexp.MustCompile(`(?m)^\\\.\r?$`)
	dollarQuote   = regexp.MustCompile(`^\$([\pL_][\pL\d_]*)?\$`)
	routineHead   = regexp.MustCompile(`(?i)^create\s+(or\s+replace\s+)?(function|procedure)\s`)
)

// SplitScript returns the statements of a script that begins at a line, without the comments between them. It splits
// as psql does: at semicolons outside of quotes, comments, parentheses and the bodies of BEGIN ATOMIC. A command of
// psql is a query that begins with a backslash.
func SplitScript(script string, line int) (all []Query) {
	for script != "" {
		size := spaceSize(script)
		if size == 0 {
			size = statementSize(script)
			q := Query{SQL: strings.TrimSpace(script[:size]), Line: line}
			if q.CopiesInput() {
				input, rest := cutInput(script[size:])
				q.Input, size = input, len(script)-len(rest)
			}
			all = append(all, q)
		}
		line += strings.Count(script[:size], "\n")
		script = script[size:]
	}
	return all
}

// cutInput returns the lines from the next one to `\.`, and what follows them.
func cutInput(script string) (input, rest string) {
	_, input, _ = strings.Cut(script, "\n")
	if end := endOfCopy.FindStringIndex(input); end != nil {
		return input[:end[0]], input[end[1]:]
	}
	return input, ""
}

// statementSize returns the length of the statement or the command of psql with which a script begins.
func statementSize(script string) int {
	if script[0] == '\\' {
		return sizeThrough(script, 0, "\n")
	}
	isRoutine := routineHead.MatchString(script)
	parentheses, blocks := 0, 0
	for at := 0; at < len(script); {
		token := script[at : at+tokenSize(script[at:])]
		switch {
		case token == `\`:
			return at
		case token == ";" && parentheses == 0 && blocks == 0:
			return at + 1
		case token == "(":
			parentheses++
		case token == ")":
			parentheses = max(parentheses-1, 0)
		case !isRoutine || parentheses > 0:
		case strings.EqualFold(token, "begin"), strings.EqualFold(token, "case"):
			blocks++
		case strings.EqualFold(token, "end"):
			blocks = max(blocks-1, 0)
		}
		at += len(token)
	}
	return len(script)
}

// tokenSize returns the length of the comment, the quoted text, the word or the character with which SQL begins.
func tokenSize(sql string) int {
	if size := spaceSize(sql); size > 0 {
		return size
	}
	switch {
	case sql[0] == '\'', sql[0] == '"': // A doubled quote is read as the beginning of another text.
		return sizeThrough(sql, 1, sql[:1])
	case strings.HasPrefix(sql, "E'"), strings.HasPrefix(sql, "e'"):
		return escapedStringSize(sql)
	case sql[0] == '$':
		if quote := dollarQuote.FindString(sql); quote != "" {
			return sizeThrough(sql, len(quote), quote)
		}
		return 1
	}
	return max(1, len(sql)-len(strings.TrimLeftFunc(sql, isWordRune)))
}

func isWordRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '_' || r == '$' || r > 127
}

// spaceSize returns the length of the white space or the comment with which SQL begins, or 0.
func spaceSize(sql string) int {
	switch {
	case strings.HasPrefix(sql, "--"):
		return sizeThrough(sql, 0, "\n")
	case !strings.HasPrefix(sql, "/*"):
		return len(sql) - len(strings.TrimLeft(sql, " \t\r\n\f"))
	}
	for at, depth := 2, 1; at+1 < len(sql); at++ { // Comments nest.
		switch sql[at : at+2] {
		case "/*":
			depth, at = depth+1, at+1
		case "*/":
			depth, at = depth-1, at+1
		}
		if depth == 0 {
			return at + 1
		}
	}
	return 0 // The server reports a comment without an end.
}

func escapedStringSize(sql string) int {
	for at := len("E'"); at < len(sql); at++ {
		switch {
		case sql[at] == '\\', strings.HasPrefix(sql[at:], "''"):
			at++
		case sql[at] == '\'':
			return at + 1
		}
	}
	return len(sql)
}

// sizeThrough returns the offset after the first end that follows an offset, or else the length of the text.
func sizeThrough(text string, from int, end string) int {
	if at := strings.Index(text[from:], end); at >= 0 {
		return from + at + len(end)
	}
	return len(text)
}
