package guest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Migration is SQL that runs before a snapshot is taken.
type Migration struct {
	Name string // for errors
	SQL  string
}

var (
	// downSection matches where goose, sql-migrate, dbmate and tern begin the part of a file that undoes it.
	downSection = regexp.MustCompile(
		`(?im)^[ \t]*(--\s*\+(goose|migrate)\s+down\b|--\s*migrate:down\b|---- create above / drop below ----)`)
	digits = regexp.MustCompile(`\d+`)
)

// ReadMigrations returns the files that match a pattern, which starts at folder if it is relative. Numbers in their
// names are sorted by value. Files named *.down.sql and the down sections of others are left out.
func ReadMigrations(folder, pattern string) ([]Migration, error) {
	full := pattern
	if !filepath.IsAbs(pattern) {
		literal := strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)
		full = filepath.Join(literal.Replace(folder), pattern)
	}
	paths, err := filepath.Glob(full)
	if err != nil {
		return nil, fmt.Errorf("migrations %q: %w", pattern, err)
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, ".down.sql") })
	if len(paths) == 0 {
		return nil, fmt.Errorf("migrations %q: no file in %s matches", pattern, folder)
	}
	slices.SortStableFunc(paths, func(a, b string) int { return cmp.Compare(padNumbers(a), padNumbers(b)) })
	var all []Migration
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("migrations %q: %w", pattern, err)
		}
		all = append(all, Migration{filepath.Base(path), downSection.Split(string(text), 2)[0]})
	}
	return all, nil
}

func padNumbers(name string) string {
	return digits.ReplaceAllStringFunc(name, func(number string) string { return fmt.Sprintf("%030s", number) })
}
