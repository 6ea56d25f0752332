package mysql

import (
	"regexp"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

var (
	delimiterCommand = regexp.MustCompile(`(?i)^delimiter[ \t]+(?:'([^'\n]+)'|"([^"\n]+)"|(\S+))[^\n]*`)
	// clientComment matches what the client leaves out before a statement, although the server would not: dashes that
	// no space follows, and the first line of a dump of MariaDB.
	clientComment = regexp.MustCompile(`^(?:--[^\n]*|/\*M?!999999\\-[^*]*\*/)`)
	// compoundHead matches the first words of a statement that may have other statements in its body.
	compoundHead = regexp.MustCompile(`(?i)^(?:(?:create|alter)\s(?:or\s+replace\s)?\s*` +
		`(?:definer\s*=\s*[^\s@]+(?:\s*@\s*\S+)?\s+)?(?:aggregate\s+)?(?:procedure|function|trigger|event|package)|` +
		`begin\s+not\s+atomic|if|case|while|repeat|loop|for)\b`)
)

// SplitScript returns the statements of a script, without their delimiters and the comments between them. line is the
// number of the script's first line. It splits as the client mysql does, and follows the command DELIMITER.
//
// Migration tools also accept a stored routine with semicolons in its body but without a DELIMITER command. Only the
// server can tell where such a routine ends, so it becomes one query together with the statements that follow it.
func SplitScript(script string, line int) (all []dbwire.Query) {
	delimiter := ";"
	compound := -1 // the offset of such a routine, to which later statements are added; -1 if none
	for at := 0; at < len(script); {
		rest := script[at:]
		size := max(dialect.SpaceSize(rest), len(clientComment.FindString(rest)))
		if size == 0 {
			if command := delimiterCommand.FindStringSubmatch(rest); command != nil {
				size, delimiter, compound = len(command[0]), command[1]+command[2]+command[3], -1
			}
		}
		if size == 0 {
			size = statementSize(rest, delimiter)
			switch sql := strings.TrimSpace(rest[:size]); {
			case sql == "":
			case compound >= 0:
				all[len(all)-1].SQL = strings.TrimSpace(script[compound : at+size])
			default:
				all = append(all, dbwire.Query{SQL: sql, Line: line})
				if delimiter == ";" && compoundHead.MatchString(sql) {
					compound = at
				}
			}
			size = min(size+len(delimiter), len(rest))
		}
		line += strings.Count(rest[:size], "\n")
		at += size
	}
	return all
}

// statementSize returns the offset of the first delimiter outside of quotes and comments, or else the length.
func statementSize(script, delimiter string) (at int) {
	for at < len(script) && !strings.HasPrefix(script[at:], delimiter) {
		switch kind, size := dialect.Scan(script[at:]); kind {
		case sqltext.Hint: // The client splits within a hint, and within a word as in END$$.
			at++
		case sqltext.Other, sqltext.Scalar:
			at += 1 + strings.IndexByte(script[at+1:at+size]+delimiter[:1], delimiter[0])
		default:
			at += size
		}
	}
	return at
}

// Quote returns a text as a string of MySQL.
func Quote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "'"
}
