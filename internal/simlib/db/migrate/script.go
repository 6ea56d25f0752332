package migrate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/mysql"
	"github.com/windtunnel/windtunnel/internal/simlib/db/postgres"
)

// These match the annotations of goose, sql-migrate, dbmate and tern. Each is a line.
var (
	upLine   = regexp.MustCompile(`(?i)^\s*--\s*(\+(goose|migrate)\s+|migrate:)up(\s|$)`)
	downLine = regexp.MustCompile(
		`(?i)^\s*(--\s*(\+(goose|migrate)\s+|migrate:)down\b|---- create above / drop below ----)`)
	blockLine = regexp.MustCompile(`(?i)^\s*--\s*\+(?:goose|migrate)\s+statement(begin|end)\b`)
	// splittingTool matches a file of goose or sql-migrate, which send statements one by one.
	splittingTool = regexp.MustCompile(`(?im)^[ \t]*--[ \t]*\+(goose|migrate)[ \t]+(up|down)\b`)
	noTransaction = regexp.MustCompile(`(?im)^[ \t]*(--[ \t]*\+goose[ \t]+no transaction\b|` +
		`--[ \t]*\+migrate[ \t]+up[ \t].*\bnotransaction\b|---- tern: disable-tx ----)`)
)

// section is a part of a script that runs.
type section struct {
	text    string
	line    int  // The text begins at this line.
	isBlock bool // between StatementBegin and StatementEnd
}

// upSections returns the sections of a script that apply the migration, without the down sections that undo it.
func upSections(script string) (all []section) {
	open, start, offset, number := &section{line: 1}, 0, 0, 0
	end := func(next *section, at int) {
		if open != nil {
			open.text = script[start:offset]
			all = append(all, *open)
		}
		open, start = next, at
	}
	for line := range strings.Lines(script) {
		number++
		after := offset + len(line)
		switch block := blockLine.FindStringSubmatch(line); {
		case upLine.MatchString(line):
			end(&section{line: number + 1}, after)
		case downLine.MatchString(line):
			end(nil, after)
		case block != nil && open != nil:
			end(&section{line: number + 1, isBlock: strings.EqualFold(block[1], "begin")}, after)
		}
		offset = after
	}
	end(nil, offset)
	return all
}

// ForPostgres splits a script into the queries that its migration tool would send to PostgreSQL.
func ForPostgres(script string) (all []dbwire.Query, err error) {
	splits, atomic := splittingTool.MatchString(script), !noTransaction.MatchString(script)
	for _, s := range upSections(script) {
		statements := postgres.SplitScript(s.text, s.line)
		switch {
		case len(statements) == 0:
		case slices.ContainsFunc(statements, needsPsql):
			if statements, err = withoutPsqlCommands(statements); err != nil {
				return nil, err
			}
			all = append(all, statements...)
			if !splits { // The session of psql ends with its script, and a dump has changed the search path.
				all = append(all, dbwire.Query{SQL: "DISCARD ALL"})
			}
		case !s.isBlock && (splits || !atomic || slices.ContainsFunc(statements, refusesTransaction)):
			all = append(all, statements...)
		case s.text == script:
			all = append(all, dbwire.Query{SQL: script})
		default:
			all = append(all, dbwire.Query{SQL: s.text, Line: s.line})
		}
	}
	// A single statement is a transaction anyway.
	if splits && atomic && len(all) > 1 {
		all = slices.Concat([]dbwire.Query{{SQL: "BEGIN"}}, all, []dbwire.Query{{SQL: "COMMIT"}})
	}
	return all, nil
}

// ForMySQL is like ForPostgres, for MySQL. Only goose and sql-migrate open a transaction. MySQL commits that
// transaction implicitly at the first statement that changes the schema.
func ForMySQL(script string) (all []dbwire.Query, _ error) {
	for _, s := range upSections(script) {
		all = append(all, mysql.SplitScript(s.text, s.line)...)
	}
	if splittingTool.MatchString(script) && !noTransaction.MatchString(script) {
		all = slices.Concat([]dbwire.Query{{SQL: "BEGIN"}}, all, []dbwire.Query{{SQL: "COMMIT"}})
	}
	return all, nil
}

// outsideTransaction matches the statements that PostgreSQL refuses within a transaction.
var outsideTransaction = regexp.MustCompile(`(?is)^((create|drop)\s+(unique\s+)?index\s+concurrently|` +
	`(create|drop)\s+(database|tablespace|subscription)|alter\s+system|vacuum|discard\s+all|` +
	`reindex\s(.*\W)?(concurrently|schema|database|system)|alter\s+table\s.*\sdetach\s+partition\s.*\sconcurrently)\b`)

func refusesTransaction(q dbwire.Query) bool { return outsideTransaction.MatchString(q.SQL) }

// needsPsql reports whether a statement shows that its script is for psql, as the output of pg_dump is.
func needsPsql(q dbwire.Query) bool {
	const ofDump = "SELECT pg_catalog.set_config('search_path', '', false);"
	return strings.HasPrefix(q.SQL, `\`) || postgres.CopiesInput(q) || q.SQL == ofDump
}

// ignoredCommand matches the commands of psql that do not affect the database.
var ignoredCommand = regexp.MustCompile(
	`^\\(restrict|unrestrict|echo|qecho|warn|timing|pset|set\s+(ON_ERROR_STOP|ECHO|QUIET|VERBOSITY))(\s|$)`)

func withoutPsqlCommands(statements []dbwire.Query) ([]dbwire.Query, error) {
	statements = slices.DeleteFunc(statements, func(q dbwire.Query) bool { return ignoredCommand.MatchString(q.SQL) })
	for _, q := range statements {
		if strings.HasPrefix(q.SQL, `\`) {
			return nil, fmt.Errorf("line %d: the command %s of psql is not supported: remove it, or use MigrateFunc",
				q.Line, strings.Fields(q.SQL)[0])
		}
	}
	return statements, nil
}
