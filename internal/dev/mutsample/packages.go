package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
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

// runGo runs the go command in root and returns its standard output.
func runGo(ctx context.Context, root string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir, command.Stderr = root, &stderr
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return output, nil
}

func listPackages(ctx context.Context, root string, patterns []string) ([]goPackage, error) {
	output, err := runGo(ctx, root, append([]string{"list", "-json"}, patterns...)...)
	if err != nil {
		return nil, err
	}
	var packages []goPackage
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		var p goPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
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
