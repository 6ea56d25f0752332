package envtest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/windtunnel/windtunnel/core"
)

// CheckDisk checks what every core.Disk promises as long as the machine does not crash. The disk must be empty.
func CheckDisk(disk core.Disk) error {
	for _, check := range []struct {
		name string
		run  func(*diskChecks) error
	}{
		{"what was written is read", (*diskChecks).reads},
		{"a write behind the end leaves zeros", (*diskChecks).leavesZeros},
		{"a file is cut and extended", (*diskChecks).truncates},
		{"a file replaces another one", (*diskChecks).replaces},
		{"an open file survives its name", (*diskChecks).outlivesItsName},
		{"what is not there is not found", (*diskChecks).notFound},
		{"a name with a folder is refused", (*diskChecks).refusesBadNames},
		{"a closed file cannot be used", (*diskChecks).failsAfterClose},
	} {
		if err := check.run(&diskChecks{disk}); err != nil {
			return fmt.Errorf("%s: %w", check.name, err)
		}
		names, err := disk.Names()
		if err != nil {
			return fmt.Errorf("%s: %w", check.name, err)
		}
		for _, name := range names {
			if err := disk.Remove(name); err != nil {
				return fmt.Errorf("%s: %w", check.name, err)
			}
		}
	}
	return nil
}

// diskChecks has a method for each check in the table of CheckDisk.
type diskChecks struct{ disk core.Disk }

// create creates a file with this content, syncs and closes it.
func (c *diskChecks) create(name, content string) error {
	f, err := c.disk.Create(name)
	if err != nil {
		return err
	}
	if n, err := f.WriteAt([]byte(content), 0); err != nil || n != len(content) {
		return errors.Join(fmt.Errorf("wrote %d bytes of %d: %w", n, len(content), err), f.Close())
	}
	return errors.Join(f.Sync(), f.Close(), c.disk.Sync())
}

// expect checks the whole content of a file.
func (c *diskChecks) expect(name, content string) error {
	f, err := c.disk.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(expectContent(f, content), f.Close())
}

func expectContent(f core.File, content string) error {
	got := make([]byte, len(content)+1)
	n, err := f.ReadAt(got, 0)
	if !errors.Is(err, io.EOF) || string(got[:n]) != content {
		return fmt.Errorf("read %q, error %w: want %q and io.EOF", got[:n], err, content)
	}
	if size, err := f.Size(); err != nil || size != int64(len(content)) {
		return fmt.Errorf("size %d, error %w: want %d", size, err, len(content))
	}
	return nil
}

func (c *diskChecks) reads() error {
	big := string(bytes.Repeat([]byte("0123456789"), 1000))
	if err := errors.Join(c.create("a", "first"), c.create("b", big), c.expect("a", "first"), c.expect("b", big),
		c.create("a", "new"), c.expect("a", "new")); err != nil {
		return err
	}
	f, err := c.disk.Open("b")
	if err != nil {
		return err
	}
	part := make([]byte, 7)
	if n, err := f.ReadAt(part, 5005); err != nil || string(part[:n]) != "5678901" {
		return errors.Join(fmt.Errorf("read %q in the middle, error %w", part[:n], err), f.Close())
	}
	if n, err := f.ReadAt(part, int64(len(big))+1); n != 0 || !errors.Is(err, io.EOF) {
		return errors.Join(fmt.Errorf("read %d bytes behind the end, error %w", n, err), f.Close())
	}
	return f.Close()
}

func (c *diskChecks) leavesZeros() error {
	f, err := c.disk.Create("a")
	if err != nil {
		return err
	}
	if _, err = f.WriteAt([]byte("x"), 3); err == nil {
		err = expectContent(f, "\x00\x00\x00x")
	}
	return errors.Join(err, f.Close())
}

func (c *diskChecks) truncates() error {
	if err := c.create("a", "abcdef"); err != nil {
		return err
	}
	f, err := c.disk.Open("a")
	if err != nil {
		return err
	}
	if err = f.Truncate(2); err == nil {
		err = f.Truncate(4)
	}
	if err == nil {
		err = expectContent(f, "ab\x00\x00")
	}
	return errors.Join(err, f.Close())
}

func (c *diskChecks) replaces() error {
	if err := errors.Join(c.create("a", "old"), c.create("b", "new"), c.disk.Rename("b", "a"), c.disk.Sync(),
		c.expect("a", "new")); err != nil {
		return err
	}
	if names, err := c.disk.Names(); err != nil || !slices.Equal(names, []string{"a"}) {
		return fmt.Errorf("names %q, error %w", names, err)
	}
	return nil
}

func (c *diskChecks) outlivesItsName() error {
	if err := c.create("a", "text"); err != nil {
		return err
	}
	f, err := c.disk.Open("a")
	if err != nil {
		return err
	}
	if err = c.disk.Rename("a", "b"); err == nil {
		err = expectContent(f, "text")
	}
	return errors.Join(err, f.Close())
}

func (c *diskChecks) notFound() error {
	_, err := c.disk.Open("none")
	for what, err := range map[string]error{ //simvet:allow order: only one can be reported
		"open": err, "rename": c.disk.Rename("none", "other"), "remove": c.disk.Remove("none"),
	} {
		if !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%s: error %w, want fs.ErrNotExist", what, err)
		}
	}
	return nil
}

func (c *diskChecks) refusesBadNames() error {
	for _, name := range []string{"", ".", "..", "../a", "a/b", "/a", `a\b`, "c:"} {
		if _, err := c.disk.Create(name); !errors.Is(err, fs.ErrInvalid) {
			return fmt.Errorf("create %q: error %w, want fs.ErrInvalid", name, err)
		}
	}
	return nil
}

func (c *diskChecks) failsAfterClose() error {
	f, err := c.disk.Create("a")
	if err != nil {
		return err
	}
	if err := f.Close(); err != nil {
		return err
	}
	_, read := f.ReadAt(make([]byte, 1), 0)
	_, written := f.WriteAt([]byte("x"), 0)
	_, size := f.Size()
	for _, err := range []error{read, written, size, f.Truncate(0), f.Sync(), f.Close()} {
		if !errors.Is(err, fs.ErrClosed) {
			return fmt.Errorf("error %w, want fs.ErrClosed", err)
		}
	}
	return nil
}
