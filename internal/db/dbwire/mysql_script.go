package dbwire

import (
	"regexp"
	"strings"
)

var (
	delimiterCommand = regexp.MustCompile(`(?i)^delimiter[ \t]+(?:'([^'\n]+)'|"([^"\n]+)"|(\S+))[^\n]*`)
	// clientComment matches what the client leaves out before a statement, although the server would not: dashes that
	// no space follows, and the first line of a dump of MariaDB.
	clientComment = regexp.MustCompile(`^(?:--[^\n]*|/\*M?!999999\\-[^*]*\*/)`)
	// compoundHead matches the first words of a statement that may have others in its body.
	compoundHead = regexp.MustCompile(`(?i)^(?:(?:create|alter)\s(?:or\s+replace\s)?\s*` +
		`(?:definer\s*=\s*[^\s@]+(?:\s*@\s*\S+)?\s+)?(?:aggregate\s+)?(?:procedure|function|trigger|event|package)|` +
		`begin\s+not\s+atomic|if|case|while|repeat|loop|for)\b`)
)

// SplitMySQLScript returns the statements of a script that begins at a line, without their delimiters and the comments
// between them. It splits as the client mysql does, and follows the command DELIMITER.
//
// Migration tools also take a routine whose semicolons no DELIMITER protects. Only the server can tell where that ends,
// so it is one query together with the statements that follow it.
func SplitMySQLScript(script string, line int) (all []Query) {
	delimiter := ";"
	compound := -1 // It is the offset of the last query, if that takes the following statements.
	for at := 0; at < len(script); {
		rest := script[at:]
		size := max(mysqlSpaceSize(rest), len(clientComment.FindString(rest)))
		if size == 0 {
			if command := delimiterCommand.FindStringSubmatch(rest); command != nil {
				size, delimiter, compound = len(command[0]), command[1]+command[2]+command[3], -1
			}
		}
		if size == 0 {
			size = mysqlStatementSize(rest, delimiter)
			switch sql := strings.TrimSpace(rest[:size]); {
			case sql == "":
			case compound >= 0:
				all[len(all)-1].SQL = strings.TrimSpace(script[compound : at+size])
			default:
				all = append(all, Query{SQL: sql, Line: line})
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

// mysqlStatementSize returns the offset of the first delimiter outside of quotes and comments, or else the length.
func mysqlStatementSize(script, delimiter string) (at int) {
	for at < len(script) && !strings.HasPrefix(script[at:], delimiter) {
		switch script[at] {
		case '\'', '"', '`':
			at += mysqlQuotedSize(script[at:])
		default:
			at += max(1, mysqlSpaceSize(script[at:]))
		}
	}
	return at
}

// mysqlQuotedSize returns the length of the quoted text with which SQL begins. A doubled quote begins another one.
func mysqlQuotedSize(sql string) int {
	for at := 1; at < len(sql); at++ {
		switch {
		case sql[at] == sql[0]:
			return at + 1
		case sql[at] == '\\' && sql[0] != '`':
			at++
		}
	}
	return len(sql)
}

// mysqlSpaceSize returns the length of the white space or the comment with which SQL begins, or 0. The server runs what
// stands in /*! */, so that is no comment, and neither is a hint.
func mysqlSpaceSize(sql string) int {
	switch {
	case strings.HasPrefix(sql, "#"), strings.HasPrefix(sql, "--") && (len(sql) == 2 || sql[2] <= ' '):
		return sizeThrough(sql, 0, "\n")
	case strings.HasPrefix(sql, "/*!"), strings.HasPrefix(sql, "/*M!"), strings.HasPrefix(sql, "/*+"):
		return 0
	case strings.HasPrefix(sql, "/*"):
		if end := strings.Index(sql[2:], "*/"); end >= 0 {
			return end + len("/**/")
		}
		return 0 // The server reports a comment without an end.
	}
	return len(sql) - len(strings.TrimLeft(sql, " \t\r\n\f"))
}

// QuoteMySQL returns a text as a string of MySQL.
func QuoteMySQL(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "'"
}
