package dbwire

import (
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/simlib/db/sqltext"
)

// Setup follows the requests of a connection, to distinguish the requests that prepare a server from the work of a
// test. Preparing means logging in, checking that the server is up, changing the schema, and the bookkeeping of
// migration tools.
type Setup struct {
	changesSchema bool // The open transaction has changed the schema, so all of it is a migration.
	InBlock       bool // The client has sent BEGIN, and considers its transaction open.
}

var (
	dataStatements   = strings.Fields("select insert update delete merge replace with call copy")
	schemaStatements = strings.Fields("create alter drop grant comment do")
	// bookkeeping matches statements on the catalog, and on the tables in which migration tools keep their state.
	bookkeeping = regexp.MustCompile(`(?i)\b(from|into|update|join)\s+\(?[\w."\x60]*` +
		`(\bpg_|\bmysql\b|information_schema|migrat|goose_|schema_version|schema_revisions|schema_history)`)
	hasTable = regexp.MustCompile(`(?i)^(call|update)\s|\s(from|into)\s`)
)

// Ends reports whether the statements of a request end the setup, because they are the first work of the test.
func (s *Setup) Ends(statements []Query, inTransaction bool) bool {
	s.changesSchema = s.changesSchema && inTransaction
	works := false
	for _, q := range statements {
		switch verb := sqltext.Verb(q.SQL); {
		case verb == "begin", verb == "start":
			s.InBlock = true
		case verb == "commit", verb == "rollback":
			s.InBlock = false
		case slices.Contains(schemaStatements, verb):
			s.changesSchema = true
		case slices.Contains(dataStatements, verb):
			works = works || hasTable.MatchString(q.SQL) && !bookkeeping.MatchString(q.SQL)
		}
	}
	return works && !s.changesSchema
}
