package nodes

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// The go command caches compiled packages, but links again unless its output exists and is up to date. Linking a large
// server takes seconds, so the latest binaries are kept. The go command alone decides whether one is up to date.

const maxCachedPrograms = 8

// cachedProgram returns the path at which a cache keeps the binary of a folder and the arguments of go build.
func cachedProgram(cache, folder string, args []string) string {
	return filepath.Join(cache, fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", folder, args))))
}

// keepProgram puts a binary into a cache, and removes the oldest ones beyond its limit.
func keepProgram(binary, cached string) error {
	cache := filepath.Dir(cached)
	if err := errors.Join(os.MkdirAll(cache, 0o700), copyProgram(binary, cached)); err != nil {
		return err
	}
	entries, err := os.ReadDir(cache)
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil { // Another search may have removed it.
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, old := range files[min(len(files), maxCachedPrograms):] {
		scratch.Remove(filepath.Join(cache, old.Name()))
	}
	return err
}

// copyProgram hard-links or copies a binary atomically. The go command reads only the beginning of a binary, so it
// would accept a partial copy as up to date.
func copyProgram(from, to string) error {
	folder, err := os.MkdirTemp(filepath.Dir(to), "unfinished-")
	if err != nil {
		return err
	}
	defer scratch.Remove(folder)
	draft := filepath.Join(folder, "program")
	if os.Link(from, draft) == nil {
		return os.Rename(draft, to)
	}
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(draft, os.O_WRONLY|os.O_CREATE, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	if err := errors.Join(err, target.Close()); err != nil {
		return err
	}
	return os.Rename(draft, to)
}
