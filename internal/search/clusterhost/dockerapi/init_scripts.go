package dockerapi

import (
	"compress/gzip"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
)

const initFolder = "/docker-entrypoint-initdb.d"

// runInitScripts runs the container's init scripts in the order of their names. client is the command that takes their
// SQL. If a script exits with a nonzero code, the error is that code as an Exit.
func (p process) runInitScripts(client []string) error {
	for _, name := range slices.Sorted(maps.Keys(p.container.files)) {
		if path.Dir(name) != initFolder {
			continue
		}
		code, err := p.runInitScript(name, client)
		if err != nil {
			return err
		}
		if code != 0 {
			return Exit(code)
		}
	}
	return nil
}

func (p process) runInitScript(name string, client []string) (code int, err error) {
	switch f := p.container.files[name]; {
	case strings.HasSuffix(name, ".sh"):
		// The entry point sources non-executable scripts, under set -e.
		return p.runScript(name, f.content, !f.executable)
	case strings.HasSuffix(name, ".sql") && client[0] == "psql":
		return p.run(append(slices.Clip(client), "-f", name))
	case strings.HasSuffix(name, ".sql"):
		p.stdin = strings.NewReader(f.content)
		return p.run(client)
	case strings.HasSuffix(name, ".sql.gz"):
		unzipped, err := gzip.NewReader(strings.NewReader(f.content))
		if err != nil {
			return p.fail(1, "%s: %v", name, err)
		}
		p.stdin = io.LimitReader(unzipped, maxBytes+1)
		return p.run(client)
	case slices.Contains([]string{".xz", ".zst", ".bz2"}, path.Ext(name)) && strings.Contains(name, ".sql."):
		return 0, refuse("the compression of the init script %s (use .sql or .sql.gz)", path.Base(name))
	}
	return 0, nil
}
