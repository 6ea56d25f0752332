package run

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
)

// These patterns match the login errors of PostgreSQL, whose quotes a log may have escaped, and the text that pgx puts
// before them.
var (
	unknownUser     = regexp.MustCompile(`password authentication failed for user \\?"([\w.-]+)`)
	unknownDatabase = regexp.MustCompile(`database \\?"([\w.-]+)\\?" does not exist`)
	pgxLogin        = regexp.MustCompile(`user=([\w.-]+) database=([\w.-]+)`)
)

// missingLogin returns the remedy for a run whose output shows that PostgreSQL lacks a user or a database, or nothing.
func (l *Localhost) missingLogin(r Result) []string {
	if l == nil {
		return nil
	}
	at := slices.IndexFunc(l.servers, func(s nodes.LocalServer) bool { return s.Kind == control.Postgres })
	text := string(r.Output)
	if r.Failure != nil {
		text += r.Failure.Message
	}
	find := func(pattern *regexp.Regexp, group int) string {
		if match := pattern.FindStringSubmatch(text); match != nil {
			return match[group]
		}
		return ""
	}
	user, database := find(unknownUser, 1), find(unknownDatabase, 1)
	if at < 0 || user == "" && database == "" {
		return nil
	}
	lacks := fmt.Sprintf("user %q", user)
	if user == "" {
		lacks = fmt.Sprintf("database %q", database)
	}
	return []string{fmt.Sprintf("the simulated PostgreSQL has no %s: use --with postgres://%s@localhost:%d/%s", lacks,
		cmp.Or(user, find(pgxLogin, 1), "USER"), l.servers[at].Port, cmp.Or(database, find(pgxLogin, 2), "DATABASE"))}
}
