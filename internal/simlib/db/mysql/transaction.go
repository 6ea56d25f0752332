package mysql

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// This file groups the statements of a connection to MySQL into transactions, and follows their isolation levels.

// The numbers of the errors after which the server has rolled the whole transaction back.
const (
	errorRecordChanged = 1020 // MariaDB reports this error with innodb_snapshot_isolation.
	errorDeadlock      = 1213
)

// causes classifies error numbers: a deadlock, a duplicate key, and a foreign key without a parent row.
var causes = map[int]dbwire.Cause{errorDeadlock: dbwire.Deadlocked, 1062: dbwire.NotUnique, 1452: dbwire.NoParent}

func beginsTransaction(s sqltext.Tokens) bool {
	first, second := s.At(0).Name(), s.At(1).Name()
	return first == "begin" && second != "not" || first == "start" && second == "transaction"
}

func rollsBack(s sqltext.Tokens) bool {
	return s.At(0).Name() == "rollback" && s.At(1).Name() != "to" && s.At(2).Name() != "to"
}

// addStatement logs a statement that the server begins.
func (d *decoder) addStatement(text sqltext.Tokens, at time.Duration) *dbwire.Statement {
	if d.inTransaction && beginsTransaction(text) {
		d.endTransaction(true) // The commit is implicit.
	}
	s := &dbwire.Statement{Text: text.String(), Access: dbwire.AccessOf(text), At: at}
	d.Add(s)
	return s
}

// endTransaction ends d.Open, the record of the open transaction, if there is one.
func (d *decoder) endTransaction(committed bool) {
	if d.Open != nil {
		d.Open.Committed = committed
	}
	d.Open, d.inTransaction, d.nextIsolation = nil, false, ""
}

// noteSuccess handles the server's status flags after a successful statement. If no transaction is open, the server has
// committed the statement and all earlier statements, even if the client has not asked for a commit.
func (d *decoder) noteSuccess(s *dbwire.Statement, text sqltext.Tokens, status int) {
	d.inTransaction = status&statusInTransaction != 0
	if text.At(0).Name() == "set" {
		d.noteIsolation(s.Text)
	}
	switch {
	case rollsBack(text):
		d.endTransaction(false)
	case text.At(0).Name() == "commit":
		d.endTransaction(true)
	case d.nextIsolation != "" && text.At(0).Name() == "set": // Log SET in the transaction that it prepares.
		d.Open.Isolation = d.nextIsolation
	case !d.inTransaction:
		d.endTransaction(true)
	}
	d.inTransaction = status&statusInTransaction != 0 // With AND CHAIN, a new transaction is already open.
}

// noteFailure ends the transaction if an error has rolled it back. An ERR packet has no status flags, so the error
// number decides. Most errors undo only their own statement.
func (d *decoder) noteFailure(e mysqlError) {
	if !d.inTransaction || e.number == errorDeadlock || e.number == errorRecordChanged {
		d.endTransaction(false)
	}
}

var (
	mysqlLevel = regexp.MustCompile(`(?i)^(?:serializable|repeatable[ -]read|read[ -](?:un)?committed)`)
	// mysqlLevelSetter matches what precedes a level. Its groups are the scopes of the statement and of the variable.
	mysqlLevelSetter = regexp.MustCompile(`(?i)^set (?:(\w+) )?transaction .*isolation level |` +
		`(@@|(?:global|persist|session|local)[ .])?(?:transaction|tx)_isolation ?:?= ?['"]?`)
)

// Isolation returns the level that a value of transaction_isolation names, or nothing.
func Isolation(value string) string {
	return strings.ToLower(strings.ReplaceAll(mysqlLevel.FindString(value), "-", " "))
}

// noteIsolation follows a SET that has succeeded. A level that is given as a number or a variable is not known.
func (d *decoder) noteIsolation(text string) {
	match := mysqlLevelSetter.FindStringSubmatch(text)
	if match == nil {
		return
	}
	_, value, _ := strings.Cut(text, match[0])
	isStatement := strings.HasSuffix(strings.ToLower(match[0]), "level ")
	switch scope := strings.ToLower(strings.TrimRight(cmp.Or(match[1], match[2]), " .")); {
	case scope == "global", scope == "persist":
		d.Log.Isolation = Isolation(value)
	case scope == "@@", scope == "" && isStatement:
		d.nextIsolation = Isolation(value)
	default:
		d.Isolation = Isolation(value)
	}
}

var writingVerbs = []string{"insert", "update", "delete", "replace", "load"}

// setResult sets the result of a statement in the same format as for PostgreSQL, given its first rows. o is the content
// of the server's OK or EOF packet.
func setResult(s *dbwire.Statement, verb string, rows []string, o outcome, hasRows bool) {
	switch writes := slices.Contains(writingVerbs, verb); {
	case s.Rows > 0:
		s.Result = s.DescribeRows(rows)
	case o.status&statusCursor != 0:
		s.Result = "a cursor"
	case hasRows, writes && o.matched == 0:
		s.Result = "no rows"
	case !writes:
		s.Result = strings.ToUpper(verb)
	case o.changed == 0: // A lost update often writes the value that the row already has.
		s.Result, s.Rows = fmt.Sprintf("%s %d, unchanged", strings.ToUpper(verb), o.matched), o.matched
	default:
		s.Result, s.Rows = fmt.Sprintf("%s %d", strings.ToUpper(verb), o.changed), o.matched
	}
}
