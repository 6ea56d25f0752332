package sourcetree

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	maxEntries = 200_000
	maxFile    = 4 << 20  // bytes of a file whose content is kept
	maxContent = 64 << 20 // bytes of all such files
)

// snapshot is the state of some folders before the first run.
type snapshot struct {
	entries map[string]*entry // by path
	content int64             // the bytes that all entries keep
}

// entry is a file or a folder of a snapshot.
type entry struct {
	isListed bool        // the snapshot has all entries of this folder
	children []string    // their paths
	info     fs.FileInfo // nil unless the entry can be restored
	content  []byte
}

// list adds the names in a folder and below it.
func (s *snapshot) list(folder string) {
	if s.entries[folder] == nil {
		s.entries[folder] = &entry{}
	}
	own := s.entries[folder]
	if own.isListed || len(s.entries) >= maxEntries {
		return
	}
	children, err := os.ReadDir(folder)
	own.isListed = err == nil
	for _, child := range children {
		path := filepath.Join(folder, child.Name())
		own.children = append(own.children, path)
		if child.IsDir() && child.Name() != ".git" && child.Name() != "node_modules" {
			s.list(path)
		} else if s.entries[path] == nil {
			s.entries[path] = &entry{}
		}
	}
}

// keep reads the files of a listed folder. isData says that it is testdata, whose folders are read, too.
func (s *snapshot) keep(folder string, isData bool) {
	for _, path := range s.entries[folder].children {
		e := s.entries[path]
		isKept := isData || e.isListed == (filepath.Base(path) == "testdata") && !strings.HasSuffix(path, ".go")
		if !isKept || e.info != nil {
			continue
		}
		switch info, err := os.Lstat(path); {
		case err != nil:
		case e.isListed:
			e.info = info
			s.keep(path, true)
		case info.Mode().IsRegular() && info.Size() <= maxFile && s.content+info.Size() <= maxContent:
			if e.content, err = os.ReadFile(path); err == nil {
				e.info, s.content = info, s.content+info.Size()
			}
		}
	}
}

// isNew reports whether a path has certainly not existed.
func (s *snapshot) isNew(path string) bool {
	parent := filepath.Dir(path)
	if s.entries[path] != nil || parent == path {
		return false
	}
	if e := s.entries[parent]; e != nil {
		return e.isListed
	}
	return s.isNew(parent)
}

// differs reports whether restore has something to do for a path. A file that was modified before since is an edit of
// the user, and stays.
func (s *snapshot) differs(path string, since time.Time) bool {
	e := s.entries[path]
	if e == nil && !s.isNew(path) || e != nil && e.info == nil {
		return false
	}
	now, err := os.Lstat(path)
	switch {
	case e == nil:
		return err == nil
	case err != nil:
		return true
	case e.isListed:
		return slices.ContainsFunc(e.children, func(child string) bool { return s.differs(child, since) })
	}
	return !now.ModTime().Before(since) && (now.Size() != e.info.Size() || !now.ModTime().Equal(e.info.ModTime()))
}

// restore gives a path its old state. It removes a folder only if that is empty. What cannot be restored stays, as it
// does under go test.
func (s *snapshot) restore(path string, since time.Time) {
	switch e := s.entries[path]; {
	case !s.differs(path, since):
	case e == nil:
		_ = os.Remove(path)
	case e.isListed:
		_ = os.MkdirAll(path, e.info.Mode().Perm())
		for _, child := range e.children {
			s.restore(child, since)
		}
	default:
		_ = os.MkdirAll(filepath.Dir(path), 0o755)
		_ = os.Remove(path) // The path may be a link by now.
		if os.WriteFile(path, e.content, e.info.Mode().Perm()) == nil {
			_ = os.Chtimes(path, time.Time{}, e.info.ModTime())
		}
	}
}
