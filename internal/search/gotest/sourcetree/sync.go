package sourcetree

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// maxRecopied is the size up to which a file that a run has opened for writing is copied again in any case. A larger
// one is copied only if its attributes show a change.
const maxRecopied = 1 << 20

// copied has the attributes of a file or folder (original) and of its copy (own), from the moment at which it was
// copied.
type copied struct{ original, own fs.FileInfo }

// An inode identifies a file with several hard links.
type inode struct{ device, number uint64 }

// A syncer makes a private copy of a repository equal to the repository again, for example after a test has changed it.
type syncer struct {
	*privateCopy
	ctx            context.Context
	changed        map[string]bool     // the paths that a run has reported as changed
	entriesToVisit map[string][]string // for each folder, the entries that lead to these paths

	discarded string           // the first file whose copy was changed, and whose changes were discarded
	names     map[inode]string // for each file with several hard links, one name whose copy is up to date
}

// run compares all paths, or only the changed ones.
func (s *syncer) run(all bool) (err error) {
	s.names = map[inode]string{}
	for _, top := range s.repository.copiedFolders {
		err = cmp.Or(err, s.sync(top, all))
	}
	return err
}

func (s *syncer) sync(path string, all bool) error {
	if err := s.ctx.Err(); err != nil {
		return err
	}
	original, own, before := lstat(path), lstat(s.pathOf(path)), s.files[path]
	if s.repository.omits(path) {
		original = nil
	}
	// A folder other than the one that was made here may be a mount of the user's files, so it is never entered.
	if original != nil && own != nil && original.IsDir() && own.IsDir() && os.SameFile(own, before.own) {
		return s.syncFolder(path, original, own.Mode(), all || s.changed[path])
	}
	if own != nil {
		if !isSame(own, before.own) {
			s.discarded = cmp.Or(s.discarded, path)
		} else if isSame(original, before.original) && (!s.changed[path] || own.Size() > maxRecopied) &&
			s.sharesItsCopy(path, original, own) {
			return nil
		}
		// The file is never rewritten: a run may have replaced it by a hard link to a file of the user.
		if err := scratch.RemoveIn(s.root, nameInCopy(path)); err != nil {
			return err
		}
	}
	delete(s.files, path)
	if original == nil {
		return nil
	}
	return s.create(path, original)
}

// sharesItsCopy reports whether the copy of path is a hard link to the same file as the copies of the file's earlier
// names.
func (s *syncer) sharesItsCopy(path string, original, own fs.FileInfo) bool {
	first := s.firstName(path, original)
	return first == path || os.SameFile(own, s.files[first].own)
}

// firstName returns the first name under which the syncer has met a file.
func (s *syncer) firstName(path string, original fs.FileInfo) string {
	file, ok := inodeOf(original)
	if !ok {
		return path
	}
	s.names[file] = cmp.Or(s.names[file], path)
	return s.names[file]
}

// create copies a file, folder or symbolic link. It leaves out sockets, pipes and devices.
func (s *syncer) create(path string, original fs.FileInfo) (err error) {
	switch original.Mode().Type() {
	case fs.ModeDir:
		if err := s.root.Mkdir(nameInCopy(path), 0o700); err != nil {
			return err
		}
		s.files[path] = copied{original, lstat(s.pathOf(path))}
		return s.syncFolder(path, original, 0o700, true)
	case fs.ModeSymlink:
		err = s.copyLink(path)
	case 0:
		if first := s.firstName(path, original); first != path {
			err = s.root.Link(nameInCopy(first), nameInCopy(path))
		} else {
			err = s.copyFile(path, original)
		}
	default:
	}
	s.files[path] = copied{original, lstat(s.pathOf(path))}
	return err
}

func (s *syncer) syncFolder(path string, original fs.FileInfo, ownMode fs.FileMode, all bool) error {
	if ownMode&0o700 != 0o700 {
		if err := s.root.Chmod(nameInCopy(path), 0o700); err != nil {
			return err
		}
	}
	names := s.entriesToVisit[path]
	if all {
		names = append(entriesOf(path), entriesOf(s.pathOf(path))...)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if err := s.sync(filepath.Join(path, name), all); err != nil {
			return err
		}
	}
	if all {
		copyExtended(path, s.pathOf(path)) // extended attributes (xattrs)
	}
	own := lstat(s.pathOf(path))
	if own != nil && own.Mode() == original.Mode() && own.ModTime().Equal(original.ModTime()) {
		return nil
	}
	return s.setAttributes(path, original)
}

func (s *syncer) copyFile(path string, original fs.FileInfo) error {
	from, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) { // The test cannot read the original either, so create an unreadable file.
		return s.root.WriteFile(nameInCopy(path), nil, 0)
	}
	if err != nil {
		return unlessChanged(err, path, original)
	}
	defer from.Close()
	to, err := s.root.OpenFile(nameInCopy(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if pointer := s.pointerInCopy(path); pointer != "" {
		_, err = to.WriteString(pointer)
	} else {
		_, err = io.Copy(to, from)
	}
	copyExtended(path, s.pathOf(path))
	return errors.Join(err, to.Close(), s.setAttributes(path, original))
}

// pointerInCopy returns the content for the file .git of a worktree or submodule, which must lead to the copy of git's
// folder. It returns "" for any other file.
func (s *syncer) pointerInCopy(path string) string {
	if filepath.Base(path) != ".git" {
		return ""
	}
	target := readPointer(path, gitPointer)
	relative, err := filepath.Rel(filepath.Dir(path), target)
	if err != nil || !isBelowAny(target, s.repository.copiedFolders) {
		return ""
	}
	return gitPointer + filepath.ToSlash(relative) + "\n"
}

// copyLink makes a link that leads into the copy if the original leads into the repository.
func (s *syncer) copyLink(path string) error {
	target, err := os.Readlink(path)
	if err != nil {
		return nil //nolint:nilerr // The user has just removed or replaced the link.
	}
	direct := target
	if !filepath.IsAbs(target) {
		direct = filepath.Join(filepath.Dir(path), target)
	}
	resolved := withoutLinks(direct)
	staysInside := isBelowAny(direct, s.repository.copiedFolders)
	endsInside := isBelowAny(resolved, s.repository.copiedFolders)
	if endsInside && (filepath.IsAbs(target) || !staysInside) {
		target = s.pathOf(resolved)
	}
	return s.root.Symlink(target, nameInCopy(path))
}

func (s *syncer) setAttributes(path string, original fs.FileInfo) error {
	return errors.Join(s.root.Chtimes(nameInCopy(path), original.ModTime(), original.ModTime()),
		s.root.Chmod(nameInCopy(path), original.Mode().Perm()))
}

// unlessChanged returns err, unless the user has changed the file since it had the attributes before.
func unlessChanged(err error, path string, before fs.FileInfo) error {
	if errors.Is(err, fs.ErrNotExist) || !isSame(lstat(path), before) {
		return nil
	}
	return err
}

// lstat returns nil for a path that cannot be examined.
func lstat(path string) fs.FileInfo {
	info, err := os.Lstat(path)
	if err != nil {
		return nil
	}
	return info
}

func isSame(a, b fs.FileInfo) bool {
	return a != nil && b != nil && a.Size() == b.Size() && a.Mode() == b.Mode() && a.ModTime().Equal(b.ModTime()) &&
		os.SameFile(a, b)
}
