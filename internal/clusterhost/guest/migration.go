package guest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/db/dbwire"
)

// Migration is SQL that runs before a snapshot is taken.
type Migration struct {
	Name    string // Name is for errors.
	Queries []dbwire.Query
}

// singleQuery returns a migration that is sent as it is.
func singleQuery(name, sql string) Migration { return Migration{name, []dbwire.Query{{SQL: sql}}} }

// MigrationReader turns files and texts into migrations.
type MigrationReader struct {
	Folder string // Folder is where relative patterns start.
	// SecondModel selects the snapshots with which failures of the second model were recorded: the files are sorted by
	// their names, and each is one query that ends at its first down section.
	SecondModel bool
	MySQL       bool // MySQL says that the scripts are for MySQL, and not for PostgreSQL.
}

// Text returns the migration that a script is.
func (r MigrationReader) Text(name, script string) (Migration, error) {
	if r.MySQL {
		return Migration{name, mysqlQueriesOf(decodeText(script))}, nil
	}
	if r.SecondModel {
		return singleQuery(name, script), nil
	}
	queries, err := queriesOf(decodeText(script))
	if err != nil {
		return Migration{}, fmt.Errorf("migration %s: %w", name, err)
	}
	return Migration{name, queries}, nil
}

var firstDownSection = regexp.MustCompile(
	`(?im)^[ \t]*(--\s*\+(goose|migrate)\s+down\b|--\s*migrate:down\b|---- create above / drop below ----)`)

// Files returns the migrations of the files that match a pattern, in the order in which they run.
func (r MigrationReader) Files(pattern string) ([]Migration, error) {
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
		m, err := r.Text(filepath.Base(path), script)
		if err != nil {
			return nil, err
		}
		all = append(all, m)
	}
	return all, nil
}

func (r MigrationReader) find(pattern string) ([]string, error) {
	if !filepath.IsAbs(pattern) {
		literal := strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)
		pattern = filepath.Join(literal.Replace(r.Folder), pattern)
	}
	paths, err := filepath.Glob(pattern)
	if err != nil {
		return nil, err
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, ".down.sql") })
	slices.SortStableFunc(paths, compareNumbered)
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

// compareNumbered compares names in which numbers count by their value.
func compareNumbered(a, b string) int {
	pad := func(number string) string { return fmt.Sprintf("%030s", number) }
	return strings.Compare(digits.ReplaceAllStringFunc(a, pad), digits.ReplaceAllStringFunc(b, pad))
}
