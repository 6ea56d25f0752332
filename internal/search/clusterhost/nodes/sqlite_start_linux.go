package nodes

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/base/usercache"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlite"
	"github.com/windtunnel/windtunnel/internal/simlib/db/sqlitefile"
)

// This file reads a service's initial SQLite database from the user's folder.

// maxSQLiteBytes bounds the file with which a service starts. The host reads all of it after each order (interleaving
// of statements) that it runs.
const maxSQLiteBytes = 64 << 20

// sqliteSuffixes returns the suffixes of the files of a database: none for the main file, and then the suffixes of its
// journals.
func sqliteSuffixes() []string {
	return []string{"", sqlitefile.JournalSuffix, sqlitefile.LogSuffix, sqlitefile.LogIndexSuffix}
}

// realPath returns the path of the server's database file on the real machine. A service sees the working folder as its
// root, so an absolute path that does not exist on the real machine is taken as relative to folder.
func (s LocalServer) realPath(folder string) string {
	if _, err := os.Lstat(s.File); filepath.IsAbs(s.File) && err == nil {
		return s.File
	}
	return filepath.Join(cmp.Or(folder, "."), s.File)
}

// rootAbove returns the folder to which a database path such as ../app.db climbs, and the path from there back to the
// working folder. With such a path, the service cannot start in /, because SQLite resolves ".." itself, and refuses to
// climb above the root.
func (s LocalServer) rootAbove(folder string) (root, workingFolder string) {
	above, _ := filepath.Abs(folder) // Abs cannot fail: the journey was read from the working folder.
	for name := path.Clean(s.File); strings.HasPrefix(name, "../") && above != "/"; name = name[len("../"):] {
		above, workingFolder = filepath.Dir(above), path.Join(filepath.Base(above), workingFolder)
		root = above
	}
	return root, workingFolder
}

// readSQLite returns the files with which a service starts: the committed content of the user's file, and empty files
// that hide its journals. If only the folder of the file exists, it returns that folder.
func (s LocalServer) readSQLite(folder string) (all []File, _ error) {
	real, name := s.realPath(folder), path.Join("/", s.File)
	info, err := os.Stat(real)
	switch {
	case s.File == "":
		return nil, nil
	case errors.Is(err, fs.ErrNotExist):
		if _, err := os.Stat(LocalServer{File: path.Dir(s.File)}.realPath(folder)); err == nil {
			all = []File{{Name: path.Dir(name), IsFolder: true}}
		}
		return all, nil
	case err == nil && info.Size() > maxSQLiteBytes:
		return nil, fmt.Errorf("%s has %d MiB, must have at most %d: search with less data", s.File, info.Size()>>20,
			maxSQLiteBytes>>20)
	}
	target, unresolved := filepath.EvalSymlinks(real) // SQLite keeps the journals beside the target of a link.
	files, err := sqlite.ReadFiles(os.ReadFile, target)
	image, damaged := files.Committed()
	if err := cmp.Or(unresolved, err, damaged); err != nil {
		return nil, fmt.Errorf("--with sqlite:%s: %w", s.File, err)
	}
	for _, suffix := range sqliteSuffixes() {
		if _, err := os.Stat(real + suffix); err == nil {
			all, image = append(all, File{Name: name + suffix, Data: image}), nil
		}
	}
	return all, nil
}

// prepareSQLite returns the files with which a service starts. A setup command works in the user's own folder, so the
// database must not exist before it runs.
func (s LocalServer) prepareSQLite(setup Setup, runSetup func() error) ([]File, error) {
	if setup.Command == "" {
		return s.readSQLite(setup.Folder)
	}
	if s.File == "" {
		return nil, errors.New("--setup needs the name of the file that it creates: write --with sqlite:FILE")
	}
	folder, err := os.Open(filepath.Clean(setup.Folder))
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	_ = unix.Flock(int(folder.Fd()), unix.LOCK_EX) // Shards may share the folder. Not every file system has locks.
	for _, suffix := range sqliteSuffixes() {
		if _, err := os.Lstat(LocalServer{File: s.File + suffix}.realPath(setup.Folder)); err == nil {
			return nil, fmt.Errorf("--setup would change %s%s: move that file away, or leave out --setup to start "+
				"from its data", s.File, suffix)
		}
	}
	var began unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &began) // Files get their times from this clock.
	err = runSetup()
	real := s.realPath(setup.Folder)
	if _, missing := os.Stat(real); missing != nil {
		return nil, cmp.Or(err,
			fmt.Errorf("the setup command has not created %s: pass its path from this folder to --with", s.File))
	}
	files, unreadable := s.readSQLite(setup.Folder)
	if isNewFile(real, time.Unix(began.Unix())) {
		_ = moveToCache(real) // If the file stays, the next search asks the user to move it away.
	}
	return files, errors.Join(err, unreadable)
}

// isNewFile reports whether a regular file and its content were created after a moment. A file that was only moved,
// linked or unpacked to its path is not new, and may be the user's only copy.
func isNewFile(name string, began time.Time) bool {
	var s unix.Statx_t
	isNew := func(t unix.StatxTimestamp) bool { return !time.Unix(t.Sec, int64(t.Nsec)).Before(began) }
	err := unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &s)
	return err == nil && s.Mode&unix.S_IFMT == unix.S_IFREG && s.Nlink == 1 && isNew(s.Mtime) &&
		(s.Mask&unix.STATX_BTIME == 0 || isNew(s.Btime))
}

// moveToCache takes the database that a setup command has created out of the user's folder, so that the command can run
// again. The database is not just deleted, because the command may have removed the data from which it was built. The
// cache keeps the latest database of each path.
func moveToCache(real string) error {
	cache, noCache := usercache.Folder()
	absolute, err := filepath.Abs(real)
	if err := cmp.Or(noCache, err); err != nil {
		return err
	}
	folder := filepath.Join(cache, "setup", fmt.Sprintf("%.8x", sha256.Sum256([]byte(absolute))))
	if err := cmp.Or(scratch.Remove(folder), os.MkdirAll(folder, 0o700)); err != nil {
		return err
	}
	var copied []string
	for _, suffix := range sqliteSuffixes() {
		data, err := os.ReadFile(real + suffix)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		kept := filepath.Join(folder, filepath.Base(real)+suffix)
		if err := cmp.Or(err, os.WriteFile(kept, data, 0o600)); err != nil {
			return err
		}
		copied = append(copied, real+suffix)
	}
	for _, name := range copied {
		err = errors.Join(err, os.Remove(name))
	}
	return err
}
