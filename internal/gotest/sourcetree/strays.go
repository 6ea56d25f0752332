package sourcetree

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/shards"
	"github.com/windtunnel/windtunnel/internal/gotest"
)

// A process that is stopped makes no deferred calls, and its records lack the files of its children and of C code. So
// what has appeared meanwhile in the folder of its package, or in its testdata, is a stray. Only the time says who has
// made a stray, so it is moved and not removed.

// strayFolder, in the folder of a package, gets the strays. The go command ignores it.
const strayFolder = ".windtunnel-left"

// strays returns the new paths of a package that were modified since a time, and are not the user's or windtunnel's.
func (s *snapshot) strays(p gotest.Package, since time.Time) []string {
	const separator = string(filepath.Separator)
	paths := slices.Concat(entriesOf(p.Folder), entriesOf(filepath.Join(p.Folder, "testdata")))
	return slices.DeleteFunc(paths, func(path string) bool {
		name := filepath.Base(path)
		info, err := os.Lstat(path)
		return err != nil || !s.isNew(path) || info.ModTime().Before(since) || shards.IsFolder(path) ||
			name == strayFolder || name == ".git" || strings.HasSuffix(name, ".go") ||
			strings.HasPrefix(p.FailureFolder(p.Folder)+separator, path+separator)
	})
}

// moveStray moves a path into a folder, and returns where it is now. It removes an empty folder, and returns "" for
// that and for what cannot be moved.
func moveStray(path, folder string) string {
	if info, err := os.Lstat(path); err != nil || info.IsDir() && os.Remove(path) == nil {
		return ""
	}
	target := filepath.Join(folder, filepath.Base(path))
	_ = os.MkdirAll(folder, 0o755) // After any of these errors, Rename fails, too.
	_ = os.WriteFile(filepath.Join(folder, ".gitignore"), []byte("*\n"), 0o600)
	_ = os.RemoveAll(target)
	if os.Rename(path, target) != nil {
		return ""
	}
	return target
}
