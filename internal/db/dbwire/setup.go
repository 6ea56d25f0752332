package dbwire

import (
	"regexp"
	"slices"
	"strings"
)

// Setup follows the requests of a connection, to tell those that prepare a server from the work of a test. Preparing is
// logging in, probing, changing the schema, and what migration tools do around that.
type Setup struct {
	Protocol Protocol

	changesSchema bool // The open transaction has done that, so its other statements belong to a migration.
	inBlock       bool // A client of MySQL has sent BEGIN, and takes its transaction to be open.
}

var (
	dataStatements   = strings.Fields("select insert update delete merge replace with call copy")
	schemaStatements = strings.Fields("create alter drop grant comment do")
	// bookkeeping matches statements on the catalog, and on the tables in which migration tools keep their state.
	bookkeeping = regexp.MustCompile(`(?i)\b(from|into|update|join)\s+\(?[\w."\x60]*` +
		`(\bpg_|\bmysql\b|information_schema|migrat|goose_|schema_version|schema_revisions|schema_history)`)
	hasTable      = regexp.MustCompile(`(?i)^(call|update)\s|\s(from|into)\s`)
	firstWord     = regexp.MustCompile(`^\w*`)
	setupCommands = strings.Fields(`PING ECHO INFO TIME COMMAND CONFIG CLUSTER SCRIPT FUNCTION ACL FLUSHALL FLUSHDB
		QUIT`)
)

// Ends reports whether a request, which should begin with a message, is the first work. inTransaction says that a
// transaction block of PostgreSQL is open.
func (s *Setup) Ends(request []byte, inTransaction bool) bool {
	if s.Protocol == Redis {
		_, name := classifyRedis(request)
		return name != "" && !slices.Contains(handshakeCommands, name) && !slices.Contains(setupCommands, name)
	}
	var statements []Query
	if s.Protocol == MySQL {
		inTransaction = s.inBlock
		statements = SplitMySQLScript(string(mysqlTextOf(new(MySQLTracker).Follow(request, true))), 1)
	} else {
		statements = SplitScript(sqlOf(request), 1)
	}
	s.changesSchema = s.changesSchema && inTransaction
	works := false
	for _, q := range statements {
		switch verb := strings.ToLower(firstWord.FindString(q.SQL)); {
		case verb == "begin", verb == "start":
			s.inBlock = true
		case verb == "commit", verb == "rollback":
			s.inBlock = false
		case slices.Contains(schemaStatements, verb):
			s.changesSchema = true
		case slices.Contains(dataStatements, verb):
			works = works || hasTable.MatchString(q.SQL) && !bookkeeping.MatchString(q.SQL)
		}
	}
	return works && !s.changesSchema
}

// sqlOf returns the text of the query or the statement with which a request begins, as far as the request has it.
func sqlOf(request []byte) string {
	const head = 5
	if len(request) < head || request[0] != sendQuery && request[0] != sendParse {
		return ""
	}
	body := fields(request[head:])
	if request[0] == sendParse {
		body.string() // the name
	}
	return body.string()
}
