package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// The parts of a file that may be unsynced.
const (
	content = 1 << iota
	attributes
)

const attribute = "user.sum"

var (
	names    = []string{"a", "b", "c"} // of which paths are made
	unsynced map[uint64]int            // the parts, by inode
	syncsAll bool
)

func inode(info fs.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

func changed(f *os.File, part int) *os.File {
	unsynced[inode(must(f.Stat()))] |= part
	return f
}

func changedPath(name string, part int) {
	if info, err := os.Stat(name); err == nil {
		unsynced[inode(info)] |= part
	}
}

// writing is called before a write, which is synced if the file was opened so.
func writing(f *os.File) *os.File {
	if must(unix.FcntlInt(f.Fd(), unix.F_GETFL, 0))&unix.O_DSYNC == 0 {
		changed(f, content)
	}
	return f
}

// sync syncs a file by one of the routes that there are.
func sync(c *call, f *os.File) string {
	var err error
	parts := content | attributes
	switch route := one(c, "File.Sync", "fdatasync", "RawSyscall", "unix.Sync", "syncfs"); {
	case route == "fdatasync":
		parts, err = content, syscall.Fdatasync(fd(f))
	case route == "RawSyscall":
		if _, _, errno := unix.RawSyscall(unix.SYS_FSYNC, f.Fd(), 0, 0); errno != 0 {
			err = errno
		}
	case route == "File.Sync", !syncsAll, natively: // there, the others would wait for all files of the machine
		err = f.Sync()
	case route == "syncfs":
		err = unix.Syncfs(fd(f))
		clear(unsynced)
	default:
		unix.Sync()
		clear(unsynced)
	}
	unsynced[inode(must(f.Stat()))] &^= parts
	return result(err)
}

// beginFiles makes a folder and a file, so that most paths lead somewhere.
func beginFiles(s sequence) {
	written, unsynced, syncsAll = 0, map[uint64]int{}, s.SyncsAll
	unix.Umask(0)
	check(os.Chdir("/"))
	check(os.Chmod("/", 0o755))
	unix.Removexattr("/", attribute) // it may have none
	check(os.Mkdir("a", 0o755))
	files = []*os.File{changed(must(os.Create("b")), content)}
	must(files[0].Write(data(6000)))
}

// endFiles moves the files of a sequence to a folder of its own, and prints them. On a node it also syncs all names,
// and prints what must survive a power cut.
func endFiles(s sequence) {
	for _, f := range files {
		check(f.Close())
	}
	kept := "/kept/" + strconv.Itoa(s.Number)
	check(os.MkdirAll(kept, 0o755))
	for _, name := range names {
		if err := os.Rename("/"+name, kept+"/"+name); !os.IsNotExist(err) {
			check(err)
		}
	}
	if !natively {
		syncFolder("/")
		syncFolder("/kept")
		check(filepath.WalkDir(kept, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				syncFolder(path)
			}
			return err
		}))
	}
	walk(kept, func(fact string, durable bool) {
		fmt.Fprintln(out, fact)
		if durable && !natively {
			fmt.Fprintln(out, "durable", fact)
		}
	})
}

func syncFolder(name string) {
	folder := must(os.Open(name))
	check(folder.Sync())
	check(folder.Close())
	delete(unsynced, inode(must(os.Stat(name))))
}

// walk states the facts about the files below a folder.
func walk(folder string, state func(fact string, durable bool)) {
	check(filepath.Walk(folder, func(path string, info fs.FileInfo, err error) error {
		switch {
		case err != nil:
			return err
		case info.Mode()&fs.ModeSymlink != 0:
			state(path+" leads to "+must(os.Readlink(path)), true)
			return nil
		case info.IsDir():
			state(fmt.Sprint(path, " has ", must(os.ReadDir(path))), true)
		default:
			state(fmt.Sprint(path, " has links: ", info.Sys().(*syscall.Stat_t).Nlink), true)
			state(path+" contains "+digest(must(os.ReadFile(path))), unsynced[inode(info)]&content == 0)
		}
		value := make([]byte, 16)
		n, _ := unix.Getxattr(path, attribute, value)
		state(fmt.Sprintf("%s is %v %x", path, info.Mode(), value[:max(n, 0)]), unsynced[inode(info)]&attributes == 0)
		return nil
	}))
}
