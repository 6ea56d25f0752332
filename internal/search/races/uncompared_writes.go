package races

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/simlib/db"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// uncomparedWrites returns the data that the steps of a journey write, but that the comparison of concurrent and serial
// runs does not cover. effects has one element for each step, and ignore has the values of --ignore.
func uncomparedWrites(j journey.Journey, effects []journey.Effect, guests []overlay.Guest, ignore []string) (
	gaps []journey.Gap,
) {
	compared := comparedDatabases(guests)
	isCompared := func(key string) bool { return !ignoresKey(ignore, key) }
	for i, step := range j.Steps {
		add := func(what, remedy string) {
			gaps = append(gaps, journey.Gap{What: fmt.Sprintf("%s in %q", what, step.ID), Remedy: remedy})
		}
		for _, s := range effects[i].Statements {
			if s.Failed {
				continue
			}
			if s.SetsTTL && slices.ContainsFunc(s.Written, isCompared) {
				add("TTLs and expired keys", "use a long TTL and store the deadline, or --ignore redis:KEY")
			}
			if s.Publishes && (len(s.Written) == 0 || slices.ContainsFunc(s.Written, isCompared)) {
				add("messages of PUBLISH", "add them to a list or a stream, too")
			}
			if len(s.Written) > 0 && s.DatabaseName != "" && compared != nil &&
				!slices.Contains(compared, s.DatabaseName) {
				add("writes to the database "+s.DatabaseName,
					"search again with it as the only SQL database of --with, and create the others in --setup")
			}
		}
	}
	return gaps
}

// comparedDatabases returns the names of the SQL databases whose tables are compared. These are the databases to which
// the test's own node has connected.
func comparedDatabases(guests []overlay.Guest) (names []string) {
	for _, g := range guests {
		known := map[uint64]bool{} // One statement of each connection is enough.
		log := dbwire.Log{Database: db.Of(g.Protocol)}
		log.Observe = func(c *dbwire.Connection, _ *dbwire.Statement) {
			names, known[c.Open.Conn] = appendNew(names, []string{c.DatabaseName}), true
		}
		for _, segment := range g.Traffic {
			switch {
			case !log.Database.SQL, segment.Client != nodes.TestName, known[segment.Conn]:
			case segment.Reply:
				log.Reply(segment.Conn, segment.Data, segment.At)
			default:
				log.Request(segment.Conn, segment.Client, segment.Data, segment.At)
			}
		}
	}
	return names
}

// ignoresKey reports whether a value of --ignore matches a key or a channel of Redis.
func ignoresKey(ignore []string, key string) bool {
	return slices.ContainsFunc(ignore, func(name string) bool {
		pattern, isKey := strings.CutPrefix(name, journey.RedisPrefix)
		matches, _ := regexp.MatchString("(?s)^"+strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")+"$", key)
		return isKey && matches
	})
}
