package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
)

// A goPackage is what go list says about a package.
type goPackage struct {
	Name, ImportPath, Dir              string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Module                             struct{ Dir string }
}

func (p goPackage) lacksTests() bool { return len(p.TestGoFiles)+len(p.XTestGoFiles) == 0 }

// A sourceFile is a file that may be mutated.
type sourceFile struct {
	name        string // relative to the root of the module, with slashes
	path        string // absolute
	packageName string
	source      []byte
}

func listPackages(ctx context.Context, root string, patterns []string) ([]goPackage, error) {
	return gotool.List[goPackage](gotool.Command(ctx, root, append([]string{"list", "-json"}, patterns...)...))
}

// readSources returns the files of packages, without their tests.
func readSources(packages []goPackage) ([]sourceFile, error) {
	var files []sourceFile
	for _, p := range packages {
		for _, base := range p.GoFiles {
			path := filepath.Join(p.Dir, base)
			source, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			name := filepath.ToSlash(strings.TrimPrefix(path, p.Module.Dir+string(filepath.Separator)))
			files = append(files, sourceFile{name, path, p.Name, source})
		}
	}
	return files, nil
}
