package binaries

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/base/usercache"
)

// An entry of the cache is a folder with one binary. The binary's file name consists of its key, which identifies the
// inputs of its build, and its checksum. A search runs its own link or copy of the binary, so other searches may
// replace or remove the entry at any time.

// restore puts the binary of an entry at a path, if the binary has the given key and is intact.
func restore(entry, key, binary string) bool {
	files, _ := os.ReadDir(entry) // The entry may not exist.
	if len(files) != 1 || !strings.HasPrefix(files[0].Name(), key) {
		return false
	}
	usercache.Touch(entry)
	_ = os.Remove(binary) // A search may build a package twice.
	if err := place(filepath.Join(entry, files[0].Name()), binary); err == nil {
		if name, err := nameOf(key, binary); err == nil && name == files[0].Name() {
			return true
		}
	}
	_ = os.Remove(binary) // The go command reads only the beginning of a binary, and would take it as up to date.
	return false
}

// store makes a binary the content of an entry.
func store(entry, key, binary string) error {
	name, err := nameOf(key, binary)
	if err != nil || usercache.IsFull() {
		return err
	}
	return usercache.Create(entry, func(draft string) error {
		return errors.Join(place(binary, filepath.Join(draft, name)), scratch.Remove(entry))
	})
}

// nameOf returns the file name that a binary has in an entry.
func nameOf(key, binary string) (string, error) {
	file, err := os.Open(binary)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := crc32.NewIEEE()
	_, err = io.Copy(sum, file)
	return fmt.Sprintf("%s-%x", key, sum.Sum(nil)), err
}

// place hard-links or copies a binary to a new path. It creates the folder for the user alone, because the binary may
// contain a secret from -ldflags.
func place(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	if os.Link(from, to) == nil {
		return nil
	}
	return copyBinary(from, to)
}

func copyBinary(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	syscall.ForkLock.RLock() // The binary cannot start while a forked child has it open for writing.
	defer syscall.ForkLock.RUnlock()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
