package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/db/dbstate"
	"github.com/windtunnel/windtunnel/internal/db/sqlite"
	"github.com/windtunnel/windtunnel/internal/races/journey"
)

// sqliteWatch follows the databases of SQLite that a service uses while a journey is sent once.
type sqliteWatch struct {
	host    *dbstate.Host
	server  journey.Server // zero unless the compared database is SQLite
	service string         // the node

	sqliteUse
	sums string // of the tables at the latest mark
}

// sqliteUse is what has been seen of them.
type sqliteUse struct {
	sqlite.Usage
	changed    []string // the paths of the files that the service has created or changed
	unreadable error
	isUnseen   bool // The compared file has changed without a statement that writes.
}

func newSQLiteWatch(t *testing.T, spec journey.Spec) *sqliteWatch {
	w := &sqliteWatch{host: &dbstate.Host{T: t}, service: instanceName(spec.Settings, 0)}
	for _, server := range spec.Servers {
		if server.Kind == control.SQLite {
			w.server = server
		}
	}
	return w
}

// mark returns a text that changes when the compared file is written.
func (w *sqliteWatch) mark() string {
	content, err := w.host.ReadSQLite(w.server.Node, 0, nil)
	var sums strings.Builder
	for _, t := range content.Tables {
		fmt.Fprintln(&sums, t.Name, t.Count, t.Checksum)
	}
	w.isUnseen = w.isUnseen || w.sums != "" && sums.String() != w.sums && content.Usage.Writes == w.Writes
	w.Usage, w.sums, w.unreadable = content.Usage, sums.String(), err
	return w.sums
}

// report tells the command why the search could check nothing, or which files it does not compare.
func (w *sqliteWatch) report(t *testing.T) {
	found, _ := w.host.Send(control.Request{Action: control.FindSQLite, Node: w.service}) // nothing before a start
	for _, name := range found.Streams {
		w.changed = append(w.changed, string(name))
	}
	compared := ""
	if w.server.Kind == control.SQLite {
		w.mark()
		compared = w.server.File
		if problem := w.problem(compared); problem != "" {
			records.Unjudged.Send(journey.NoDatabase, problem)
			t.Fail()
		}
	}
	for _, name := range w.others(compared) {
		records.Gap.Send("the SQLite database "+name, "search again with --with sqlite:"+name+" as the only database")
	}
}

// others returns the databases besides the compared one that the service has changed, as paths for --with.
func (u sqliteUse) others(compared string) (names []string) {
	for _, name := range u.changed {
		if name != path.Join("/", compared) {
			names = append(names, strings.TrimPrefix(name, "/"))
		}
	}
	return names
}

// problem returns why the compared file is of no use, or nothing. Its path is empty if the user has named none.
func (u sqliteUse) problem(compared string) string {
	others := u.others(compared)
	for _, name := range u.Others {
		name = strings.TrimPrefix(name, "/")
		if name != "" && !slices.Contains(others, name) {
			others = append(others, name)
		}
	}
	isChanged := slices.Contains(u.changed, path.Join("/", compared))
	switch {
	case u.unreadable != nil:
		return fmt.Sprintf("%v: the search must read the rows, so give it a database without a key", u.unreadable)
	case u.isUnseen, isChanged && !u.Opened:
		return "the service changes " + compared + " by statements that windtunnel cannot see: a Go service must use " +
			"database/sql, and another one the shared library libsqlite3"
	case compared != "" && (isChanged || u.Opened && u.changed == nil):
		return ""
	case others != nil && compared == "":
		return fmt.Sprintf("the service opens the SQLite database %s: pass --with sqlite:%s",
			strings.Join(others, " and "), others[0])
	case others != nil:
		return fmt.Sprintf("the service does not write %s, but opens %s: pass --with sqlite:%s", compared,
			strings.Join(others, " and "), others[0])
	case u.Others != nil:
		return "the service keeps its SQLite database in memory, where windtunnel cannot read it: configure a file, " +
			"and pass it as --with sqlite:FILE"
	case compared == "":
		return journey.NameADatabase
	}
	return "the service has not opened " + compared + ", or any other SQLite database: check its configuration"
}
