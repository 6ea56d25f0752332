package assertions

import (
	"bytes"
	"debug/gosym"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// Binaries knows which libraries the binaries of a search have. The zero value is ready, and safe for concurrent use.
// A nil *Binaries knows no assertions.
type Binaries struct {
	mu    sync.Mutex
	known map[string][]library // by path
	// clusters has the binaries with package sim/cluster, by path.
	clusters map[string]bool
}

// linked returns the assertion libraries that are linked into a binary. If several libraries write to the same report
// file, only the first is returned.
func (b *Binaries) linked(binary string) ([]library, error) {
	if b == nil {
		return nil, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if linked, known := b.known[binary]; known {
		return linked, nil
	}
	table, err := lineTable(binary)
	if err != nil {
		return nil, err
	}
	linked := slices.DeleteFunc(slices.Clone(libraries), func(l library) bool {
		return !bytes.Contains(table, []byte("\x00"+l.path+"."))
	})
	linked = slices.CompactFunc(linked, func(a, b library) bool { return a.reportEnvVar == b.reportEnvVar })
	if b.known == nil {
		b.known, b.clusters = map[string][]library{}, map[string]bool{}
	}
	b.known[binary], b.clusters[binary] = linked, bytes.Contains(table, []byte("\x00"+clusterPath+"."))
	return linked, nil
}

// Declared returns the assertions in the source of the binaries for which a Log was opened, and of the binaries in
// others. It reads the source files that were compiled into them, so it follows build tags, and finds assertions in
// other modules and releases.
func (b *Binaries) Declared(others ...string) ([]Declared, error) {
	for _, binary := range others {
		if _, err := b.linked(binary); err != nil {
			return nil, err
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	files := map[string]bool{}
	for binary, linked := range b.known {
		if len(linked) == 0 && !b.clusters[binary] {
			continue
		}
		lines, err := lineTable(binary)
		if err != nil {
			return nil, err
		}
		table, err := gosym.NewTable(nil, gosym.NewLineTable(lines, 0))
		if err != nil {
			return nil, fmt.Errorf("look for assertions in %s: %w", binary, err)
		}
		for file := range table.Files {
			files[filepath.FromSlash(file)] = true
		}
	}
	var all []Declared
	for _, file := range slices.Sorted(maps.Keys(files)) {
		if !strings.HasSuffix(file, ".go") {
			continue
		}
		if text, err := os.ReadFile(file); err == nil { // generated files may have been removed
			all = append(all, declaredIn(file, text)...)
		}
	}
	return all, nil
}
