package dbwire

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file groups the statements of a connection to MySQL into transactions, and follows their isolation levels.

// RepeatableRead is the isolation level of MySQL unless something sets another.
const RepeatableRead = "repeatable read"

// The numbers of the errors after which the server has rolled the whole transaction back.
const (
	errorRecordChanged = 1020 // MariaDB has it with innodb_snapshot_isolation.
	errorDeadlock      = 1213
)

func (s statementText) beginsTransaction() bool {
	first, second := s.at(0).name(), s.at(1).name()
	return first == "begin" && second != "not" || first == "start" && second == "transaction"
}

func (s statementText) rollsBack() bool {
	return s.at(0).name() == "rollback" && s.at(1).name() != "to" && s.at(2).name() != "to"
}

// addStatement logs a statement that the server begins.
func (d *mysqlDecoder) addStatement(text statementText, at time.Duration) *Statement {
	if d.inTransaction && text.beginsTransaction() {
		d.endTransaction(true) // The commit is implicit.
	}
	s := &Statement{Text: join(text), Access: accessOf(text), At: at}
	d.add(s)
	return s
}

func (d *mysqlDecoder) endTransaction(committed bool) {
	if d.open != nil {
		d.open.Committed = committed
	}
	d.open, d.inTransaction, d.nextIsolation = nil, false, ""
}

// noteSuccess takes the status after a statement. Without an open transaction, the server has committed the statement
// and those before it, also if the client has not asked for that.
func (d *mysqlDecoder) noteSuccess(s *Statement, text statementText, status int) {
	d.inTransaction = status&statusInTransaction != 0
	if text.at(0).name() == "set" {
		d.noteMySQLIsolation(s.Text)
	}
	switch {
	case text.rollsBack():
		d.endTransaction(false)
	case text.at(0).name() == "commit":
		d.endTransaction(true)
	case d.nextIsolation != "" && text.at(0).name() == "set": // It is shown with the transaction that it prepares.
		d.open.Isolation = d.nextIsolation
	case !d.inTransaction:
		d.endTransaction(true)
	}
	d.inTransaction = status&statusInTransaction != 0 // AND CHAIN begins the next one.
}

// noteFailure follows an error, which has no status. Most undo only their own statement.
func (d *mysqlDecoder) noteFailure(e mysqlError) {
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

// MySQLIsolation returns the level that a value of transaction_isolation names, or nothing.
func MySQLIsolation(value string) string {
	return strings.ToLower(strings.ReplaceAll(mysqlLevel.FindString(value), "-", " "))
}

// noteMySQLIsolation follows a SET that has succeeded. A level that is given as a number or a variable is not known.
func (d *mysqlDecoder) noteMySQLIsolation(text string) {
	match := mysqlLevelSetter.FindStringSubmatch(text)
	if match == nil {
		return
	}
	_, value, _ := strings.Cut(text, match[0])
	isStatement := strings.HasSuffix(strings.ToLower(match[0]), "level ")
	switch scope := strings.ToLower(strings.TrimRight(cmp.Or(match[1], match[2]), " .")); {
	case scope == "global", scope == "persist":
		d.log.Isolation = MySQLIsolation(value)
	case scope == "@@", scope == "" && isStatement:
		d.nextIsolation = MySQLIsolation(value)
	default:
		d.isolation = MySQLIsolation(value)
	}
}

var writingVerbs = []string{"insert", "update", "delete", "replace", "load"}

// setMySQLResult describes the result as for PostgreSQL, given its first rows.
func (s *Statement) setMySQLResult(verb string, rows []string, o outcome, hasRows bool) {
	switch writes := slices.Contains(writingVerbs, verb); {
	case s.rows > 0:
		s.Result = s.describeRows(rows)
	case o.status&statusCursor != 0:
		s.Result = "a cursor"
	case hasRows, writes && o.matched == 0:
		s.Result = "no rows"
	case !writes:
		s.Result = strings.ToUpper(verb)
	case o.changed == 0: // That is how a lost update often looks.
		s.Result, s.rows = fmt.Sprintf("%s %d, unchanged", strings.ToUpper(verb), o.matched), o.matched
	default:
		s.Result, s.rows = fmt.Sprintf("%s %d", strings.ToUpper(verb), o.changed), o.matched
	}
}
