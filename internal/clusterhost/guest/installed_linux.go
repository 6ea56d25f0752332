package guest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// distributedPostgres has the patterns of the places at which Linux distributions install each version.
var distributedPostgres = []string{"/usr/lib/postgresql/*/bin/postgres", "/usr/pgsql-*/bin/postgres"}

// Installed returns every PostgreSQL, MySQL, MariaDB, Redis and Valkey that can be a guest: those in the folders of
// PATH, and then those of the distribution. unusable says why others cannot.
var Installed = sync.OnceValues(func() (all []*Program, unusable error) {
	var patterns []string
	for _, folder := range filepath.SplitList(os.Getenv("PATH")) {
		if filepath.IsAbs(folder) {
			for _, name := range append([]string{"postgres", "redis-server", "valkey-server"}, mysqlBinaries...) {
				patterns = append(patterns, filepath.Join(folder, name))
			}
		}
	}
	var seen []string
	for _, pattern := range slices.Concat(patterns, distributedPostgres, distributedMySQL) {
		binaries, _ := filepath.Glob(pattern) // A folder whose name is no pattern has none.
		for _, binary := range binaries {
			target, err := filepath.EvalSymlinks(binary)
			if err != nil || slices.Contains(seen, target) {
				continue
			}
			seen = append(seen, target)
			inspectServer := inspectRedis
			if filepath.Base(binary) == "postgres" {
				inspectServer = inspectPostgres
			} else if slices.Contains(mysqlBinaries, filepath.Base(binary)) {
				inspectServer = inspectMySQL
			}
			if p, err := inspectServer(binary); err != nil {
				unusable = errors.Join(unusable, err)
			} else {
				all = append(all, p)
			}
		}
	}
	return all, unusable
})

// HasExtension reports whether an extension is installed for a PostgreSQL.
func (p *Program) HasExtension(name string) bool {
	prefix := filepath.Dir(filepath.Dir(p.binary))
	shared := []string{prefix + "/share", prefix + "/share/postgresql", fmt.Sprint("/usr/share/postgresql/", p.major)}
	return slices.ContainsFunc(shared, func(folder string) bool {
		_, err := os.Stat(filepath.Join(folder, "extension", name+".control"))
		return err == nil
	})
}
