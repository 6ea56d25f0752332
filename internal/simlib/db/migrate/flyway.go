package migrate

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// flywayVersioned matches the name of a versioned, a baseline or an undo migration.
	flywayVersioned = regexp.MustCompile(`^([VBU])(\d+(?:[._]\d+)*)(?:__.*)?\.sql$`)
	flywayCallback  = regexp.MustCompile(`^((?:before|after)[A-Z][A-Za-z]*)(?:__.*)?\.sql$`)
	trailingZeros   = regexp.MustCompile(`(\.0+)+$`)
)

// flywayFiles has the files of a folder of Flyway, by their purpose.
type flywayFiles struct {
	versioned, baselines, repeatable []string
	callbacks                        map[string][]string // The key is the event.
	// earlier and later have the files that do not follow Flyway's naming, by whether their names sort before or after
	// the versioned migrations.
	earlier, later []string
}

// flywayOrder returns the files that "flyway migrate" runs on an empty database, in its order: the latest baseline, the
// later versions, and the repeatable migrations, with the callbacks around them. If the files are not named for Flyway,
// it returns paths unchanged.
func flywayOrder(paths []string) []string {
	f := classifyFlyway(paths)
	if len(f.versioned)+len(f.baselines) == 0 {
		return paths
	}
	slices.SortStableFunc(f.versioned, compareVersions)
	slices.SortStableFunc(f.repeatable, compareDescriptions)
	if len(f.baselines) > 0 {
		baseline := slices.MaxFunc(f.baselines, compareVersions)
		later := slices.DeleteFunc(f.versioned, func(path string) bool { return compareVersions(path, baseline) <= 0 })
		f.versioned = slices.Insert(later, 0, baseline)
	}
	each := func(migrations []string) (all []string) {
		for _, path := range migrations {
			all = slices.Concat(all, f.callbacks["beforeEachMigrate"], []string{path}, f.callbacks["afterEachMigrate"])
		}
		return all
	}
	return slices.Concat(f.earlier, f.callbacks["beforeMigrate"], each(f.versioned), each(f.repeatable),
		f.callbacks["afterMigrateApplied"], f.callbacks["afterMigrate"], f.later)
}

func classifyFlyway(paths []string) flywayFiles {
	f := flywayFiles{callbacks: map[string][]string{}}
	for _, path := range paths {
		name := filepath.Base(path)
		versioned, callback := flywayVersioned.MatchString(name), flywayCallback.FindStringSubmatch(name)
		switch {
		case versioned && name[0] == 'V':
			f.versioned = append(f.versioned, path)
		case versioned && name[0] == 'B':
			f.baselines = append(f.baselines, path)
		case versioned: // an undo migration
		case strings.HasPrefix(name, "R__"):
			f.repeatable = append(f.repeatable, path)
		case callback != nil:
			f.callbacks[callback[1]] = append(f.callbacks[callback[1]], path)
		case name < "V":
			f.earlier = append(f.earlier, path)
		default:
			f.later = append(f.later, path)
		}
	}
	return f
}

// compareVersions compares part by part. A missing part is 0.
func compareVersions(a, b string) int {
	version := func(path string) string {
		parts := flywayVersioned.FindStringSubmatch(filepath.Base(path))[2]
		return trailingZeros.ReplaceAllString(strings.ReplaceAll(parts, "_", "."), "")
	}
	return CompareNumbered(version(a), version(b))
}

func compareDescriptions(a, b string) int {
	description := func(path string) string {
		return strings.ReplaceAll(strings.TrimSuffix(filepath.Base(path), ".sql"), "_", " ")
	}
	return strings.Compare(description(a), description(b))
}
