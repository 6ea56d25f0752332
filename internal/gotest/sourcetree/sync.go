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
)

// maxRecopied is the size up to which a file that a run has opened for writing is copied again in any case. A larger
// one is copied only if its attributes show a change.
const maxRecopied = 1 << 20

// copied has the attributes of a file and of its copy, from the moment at which it was copied.
type copied struct{ original, own fs.FileInfo }

// A syncer makes a copy equal to its repository.
type syncer struct {
	*privateCopy
	ctx     context.Context
	changed map[string]bool     // the paths that a run has reported
	routes  map[string][]string // for each folder, the entries that lead to these paths

	discarded   string // the first file that differed from what was copied
	hasNewLinks bool
}

// run compares all paths, or only the changed ones.
func (s *syncer) run(all bool) error {
	if err := s.sync(s.repository.root, all); err != nil || !s.hasNewLinks {
		return err
	}
	return s.findExits()
}

func (s *syncer) sync(path string, all bool) error {
	if err := s.ctx.Err(); err != nil {
		return err
	}
	original, own, before := lstat(path), lstat(s.pathOf(path)), s.files[path]
	if s.repository.omits(path) {
		original = nil
	}
	if original != nil && own != nil && original.IsDir() && own.IsDir() {
		return s.syncFolder(path, original, own.Mode(), all || s.changed[path])
	}
	if own != nil {
		if !isSame(own, before.own) {
			s.discarded = cmp.Or(s.discarded, path)
		} else if isSame(original, before.original) && (!s.changed[path] || own.Size() > maxRecopied) {
			return nil
		}
		// The file is never rewritten: a run may have replaced it by a hard link to a file of the user.
		if err := s.folder.removeAll(nameOf(path)); err != nil {
			return err
		}
	}
	delete(s.files, path)
	delete(s.links, path)
	if original == nil {
		return nil
	}
	return s.create(path, original)
}

// create copies a file, folder or symbolic link. It leaves out sockets, pipes and devices.
func (s *syncer) create(path string, original fs.FileInfo) (err error) {
	switch original.Mode().Type() {
	case fs.ModeDir:
		if err := s.folder.Mkdir(nameOf(path), 0o700); err != nil {
			return err
		}
		return s.syncFolder(path, original, 0o700, true)
	case fs.ModeSymlink:
		err = s.copyLink(path)
	case 0:
		err = s.copyFile(path, original)
	default:
	}
	s.files[path] = copied{original, lstat(s.pathOf(path))}
	return err
}

func (s *syncer) syncFolder(path string, original fs.FileInfo, ownMode fs.FileMode, all bool) error {
	if ownMode&0o700 != 0o700 {
		if err := s.folder.Chmod(nameOf(path), 0o700); err != nil {
			return err
		}
	}
	names := s.routes[path]
	if all {
		names = append(entriesOf(path), entriesOf(s.pathOf(path))...)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if err := s.sync(filepath.Join(path, name), all); err != nil {
			return err
		}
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
		return s.folder.WriteFile(nameOf(path), nil, 0)
	}
	if err != nil {
		return unlessChanged(err, path, original)
	}
	defer from.Close()
	to, err := s.folder.OpenFile(nameOf(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Close(), s.setAttributes(path, original))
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
	_, staysInside := below(direct, s.repository.root)
	if _, endsInside := below(resolved, s.repository.root); endsInside && (filepath.IsAbs(target) || !staysInside) {
		target = s.pathOf(resolved)
	}
	s.links[path], s.hasNewLinks = resolved, true
	return s.folder.Symlink(target, nameOf(path))
}

func (s *syncer) setAttributes(path string, original fs.FileInfo) error {
	return errors.Join(s.folder.Chtimes(nameOf(path), original.ModTime(), original.ModTime()),
		s.folder.Chmod(nameOf(path), original.Mode().Perm()))
}

// unlessChanged drops an error about a file that the user has changed since it had some attributes.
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
