package postgres

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// CopiesInput reports whether the statement reads its rows from the client.
func CopiesInput(q dbwire.Query) bool { return copyFromStdin.MatchString(q.SQL) }

var (
	copyFromStdin = regexp.MustCompile(`(?is)^copy\s.*\sfrom\s+stdin\b`)
	endOfCopy     = regexp.MustCompile(`(?m)^\\\.\r?$`)
	routineHead   = regexp.MustCompile(`(?i)^create\s+(or\s+replace\s+)?(function|procedure)\s`)
)

// SplitScript returns the statements of a script, without the comments between them. line is the number of the script's
// first line. It splits as psql does: at semicolons outside of quotes, comments, parentheses and the bodies of BEGIN
// ATOMIC. A meta-command of psql is returned as a query that begins with a backslash.
func SplitScript(script string, line int) (all []dbwire.Query) {
	for script != "" {
		size := dialect.SpaceSize(script)
		if size == 0 {
			size = statementSize(script)
			q := dbwire.Query{SQL: strings.TrimSpace(script[:size]), Line: line}
			if CopiesInput(q) {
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

// cutInput returns the input of COPY, which is the lines after the current line up to `\.`, and the rest of the script.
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
		return cmp.Or(strings.IndexByte(script, '\n')+1, len(script))
	}
	isRoutine := routineHead.MatchString(script)
	parentheses, blocks := 0, 0
	for at := 0; at < len(script); {
		_, size := dialect.Scan(script[at:])
		switch token := script[at : at+size]; {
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
		at += size
	}
	return len(script)
}
