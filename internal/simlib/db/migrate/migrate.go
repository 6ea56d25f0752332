// Package migrate reads SQL migrations, and sends each to a database as its migration tool would.
//
// A Reader turns files and texts into values of Migration, in their order and without the parts that undo them. It
// knows the conventions of goose, sql-migrate, dbmate, tern, golang-migrate, Flyway and pg_dump. Run sends them to an
// empty database. It does not write the tables in which these tools keep their state.
//
//simvet:outside it reads files
package migrate

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/base/textfile"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// Migration is SQL that prepares a database before the snapshot of its data is taken.
type Migration struct {
	Name    string // Name identifies the migration in error messages.
	Queries []dbwire.Query
}

// Single returns a migration that is sent as it is.
func Single(name, sql string) Migration { return Migration{name, []dbwire.Query{{SQL: sql}}} }

// Run sends migrations to a server. The queries in first precede each migration.
func Run(session dbwire.Session, all []Migration, first ...dbwire.Query) error {
	for _, m := range all {
		for _, q := range slices.Concat(first, m.Queries) {
			if _, err := session.Run(q); err != nil {
				return fmt.Errorf("migration %s: %w", m.Name, err)
			}
		}
	}
	if session.InTransaction() {
		return errors.New("the migrations leave a transaction open: add COMMIT")
	}
	return nil
}

// Reader turns files and texts into migrations.
type Reader struct {
	Folder string // Folder is where relative patterns start.
	// SecondModel reads migrations as an older release did, so that the failure files from that release still replay
	// (see overlay.Run.SecondModel). The files are sorted by their names, and each file is one query that ends at its
	// first down section.
	SecondModel bool
	Split       func(script string) ([]dbwire.Query, error) // such as ForPostgres
}

// Read returns the migrations that a test has asked for.
func (r Reader) Read(sources []control.Migration) (all []Migration, err error) {
	for i, source := range sources {
		read := make([]Migration, 1)
		if source.Files != "" {
			read, err = r.files(source.Files)
		} else {
			read[0], err = r.text(fmt.Sprint(i+1), source.SQL)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, read...)
	}
	return all, nil
}

func (r Reader) text(name, script string) (Migration, error) {
	if r.SecondModel {
		return Single(name, script), nil
	}
	text, err := textfile.Decode([]byte(script), nil)
	if err != nil {
		return Migration{}, fmt.Errorf("migration %s: %w", name, err)
	}
	script = string(text)
	if splittingTool.MatchString(script) { // goose and sql-migrate read lines.
		script = strings.ReplaceAll(script, "\r\n", "\n")
	}
	queries, err := r.Split(script)
	if err != nil {
		return Migration{}, fmt.Errorf("migration %s: %w", name, err)
	}
	return Migration{name, queries}, nil
}

var firstDownSection = regexp.MustCompile(
	`(?im)^[ \t]*(--\s*\+(goose|migrate)\s+down\b|--\s*migrate:down\b|---- create above / drop below ----)`)

// files returns the migrations of the files that match a pattern, in the order in which they run.
func (r Reader) files(pattern string) ([]Migration, error) {
	paths, err := r.find(pattern)
	if err != nil {
		return nil, fmt.Errorf("migrations %q: %w", pattern, err)
	}
	var all []Migration
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("migrations %q: %w", pattern, err)
		}
		script := string(content)
		if r.SecondModel {
			script = firstDownSection.Split(script, 2)[0]
		}
		m, err := r.text(filepath.Base(path), script)
		if err != nil {
			return nil, err
		}
		all = append(all, m)
	}
	return all, nil
}

func (r Reader) find(pattern string) ([]string, error) {
	if !filepath.IsAbs(pattern) {
		// Escape the folder's name with brackets, because filepath.Glob has no backslash escapes on Windows.
		literal := strings.NewReplacer(`\`, `\\`, "*", "[*]", "?", "[?]", "[", "[[]")
		pattern = filepath.Join(literal.Replace(filepath.ToSlash(r.Folder)), pattern)
	}
	paths, err := filepath.Glob(pattern)
	if err != nil {
		return nil, err
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, ".down.sql") })
	slices.SortStableFunc(paths, CompareNumbered)
	if !r.SecondModel {
		paths = slices.DeleteFunc(paths, func(path string) bool { return filepath.Base(path) == "down.sql" })
		paths = flywayOrder(paths)
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("no file in %s matches", r.Folder)
	}
	return paths, nil
}

var digits = regexp.MustCompile(`\d+`)

// CompareNumbered compares names in which numbers count by their value.
func CompareNumbered(a, b string) int {
	pad := func(number string) string { return fmt.Sprintf("%030s", number) }
	return strings.Compare(digits.ReplaceAllStringFunc(a, pad), digits.ReplaceAllStringFunc(b, pad))
}
