package workspace

import (
	"debug/buildinfo"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/shards"
)

// The files of a service are copied for each of its starts, so their number and size are limited.
const (
	maxFiles       = 2000
	maxBytes       = 32 << 20
	maxUnnamedFile = 1 << 20 // A larger file is probably a binary, and is left out unless --files names it.
)

// ReadFiles returns the files below a folder that the service sees. These are the named files, and the files in the
// named folders. If named is empty, they are all files except those that a running service seldom needs; see
// isUnneeded.
func ReadFiles(folder string, named []string) (files []nodes.File, err error) {
	roots, bytes := named, 0
	var folders []nodes.File
	if len(named) == 0 {
		roots = []string{"."}
	}
	add := func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		path := filepath.Join(folder, name)
		info, err := os.Stat(path)
		switch unneeded := err != nil || len(named) == 0 && name != "." && isUnneeded(path, info); {
		case unneeded && entry.IsDir():
			return fs.SkipDir
		case entry.IsDir() && name != ".": // The service may expect a folder that has no file yet.
			folders = append(folders, nodes.File{Name: name, IsFolder: true})
			return nil
		case unneeded || !info.Mode().IsRegular():
			return nil // A link may lead nowhere.
		}
		bytes += int(info.Size())
		if len(files) == maxFiles || bytes > maxBytes {
			return fmt.Errorf("there are more than %d files or %d MiB: name those that the service needs with --files",
				maxFiles, maxBytes>>20)
		}
		data, err := os.ReadFile(path)
		files = append(files, nodes.File{Name: name, Data: data})
		return err
	}
	for _, root := range roots {
		if !filepath.IsLocal(root) {
			return nil, fmt.Errorf("--files: %s must be a relative path within the working folder", root)
		}
		if err := fs.WalkDir(os.DirFS(folder), filepath.ToSlash(filepath.Clean(root)), add); err != nil {
			return nil, fmt.Errorf("the files of the working folder: %w", err)
		}
	}
	// Leave out the folders of Go packages: there are many, and each costs time at each start.
	hasSource := func(f nodes.File) bool {
		return hasGoFiles(filepath.Join(folder, f.Name))
	}
	folders = slices.DeleteFunc(folders, hasSource)
	return append(files, folders[:min(len(folders), maxFiles)]...), nil
}

func hasGoFiles(folder string) bool {
	entries, _ := os.ReadDir(folder) // A file, or a folder that is missing, has no Go files either.
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasSuffix(e.Name(), ".go") })
}

// isUnneeded reports whether a file or a folder is source code, a dependency, large, or the result of a search.
func isUnneeded(path string, info fs.FileInfo) bool {
	name := filepath.Base(path)
	if !info.IsDir() {
		return strings.HasSuffix(name, ".go") || info.Size() > maxUnnamedFile
	}
	return strings.HasPrefix(name, ".") || slices.Contains([]string{"node_modules", "vendor", "testdata"}, name) ||
		shards.IsShardFolder(path)
}

// ProgramFolder returns the absolute path of the main package of the service, or of another node. It is empty for an
// installed program or a script.
func ProgramFolder(program string) (string, error) {
	const usage = "name the folder of a Go main package, as in ./cmd/shop, or a command, as in python3 app.py"
	if binary, err := exec.LookPath(program); err == nil {
		if _, err := buildinfo.ReadFile(binary); err == nil {
			return "", fmt.Errorf("%q is a compiled Go program: name the folder of its main package instead", program)
		}
		return "", nil
	}
	if !strings.HasPrefix(program, ".") && !filepath.IsAbs(program) {
		return "", fmt.Errorf("%q is neither in PATH nor a path that begins with . or /; %s", program, usage)
	}
	if !hasGoFiles(program) {
		return "", fmt.Errorf("%q is neither executable nor a folder with Go files; %s", program, usage)
	}
	return filepath.Abs(program)
}
