package firewall

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// A fileCall is a system call that changes a file. Its int fields are positions of arguments, counted from 1, or 0 if
// the call has no such argument.
type fileCall struct {
	what             string
	descriptor, path int  // If both are set, the descriptor refers to a folder.
	flags            int  // If it is set, only a call with one of writeFlags changes the file.
	isMetadata       bool // Landlock does not cover the call.
}

const writeFlags = syscall.O_WRONLY | syscall.O_RDWR | syscall.O_CREAT | syscall.O_TRUNC

// fileCalls has the calls that Go makes, by their numbers. The launcher refuses the older forms of metadata calls.
var fileCalls = func() map[uint32]fileCall {
	const fchmodat2 = 452
	if abi.arch == 0 {
		return nil
	}
	calls := map[uint32]fileCall{
		syscall.SYS_FCHMOD:    {"chmod", 1, 0, 0, true},
		syscall.SYS_FCHMODAT:  {"chmod", 1, 2, 0, true},
		fchmodat2:             {"chmod", 1, 2, 0, true},
		syscall.SYS_FCHOWN:    {"chown", 1, 0, 0, true},
		syscall.SYS_FCHOWNAT:  {"chown", 1, 2, 0, true},
		syscall.SYS_UTIMENSAT: {"chtimes", 1, 2, 0, true},

		syscall.SYS_OPENAT:    {"write", 1, 2, 3, false},
		syscall.SYS_TRUNCATE:  {"write", 0, 1, 0, false},
		syscall.SYS_MKDIRAT:   {"mkdir", 1, 2, 0, false},
		syscall.SYS_UNLINKAT:  {"remove", 1, 2, 0, false},
		syscall.SYS_SYMLINKAT: {"link", 2, 3, 0, false},
		syscall.SYS_LINKAT:    {"link", 3, 4, 0, false},
		map[string]uint32{"amd64": 264, "arm64": 38}[runtime.GOARCH]: {"rename", 3, 4, 0, false},
	}
	for _, number := range []uint32{syscall.SYS_SETXATTR, syscall.SYS_LSETXATTR, syscall.SYS_REMOVEXATTR} {
		calls[number] = fileCall{"setxattr", 0, 1, 0, true}
	}
	for _, number := range []uint32{syscall.SYS_FSETXATTR, syscall.SYS_FREMOVEXATTR} {
		calls[number] = fileCall{"setxattr", 1, 0, 0, true}
	}
	return calls
}()

// A scope says which calls a filter suspends. Each scope includes the scopes before it.
type scope int

const (
	socketCalls    scope = iota
	unguardedCalls       // signals, and the fileCalls that Landlock does not cover
	allFileCalls
)

// confinedProgram returns the BPF instructions that suspend kill, tgkill and the fileCalls of a scope. Other calls
// continue after them.
func confinedProgram(s scope) []syscall.SockFilter {
	const (
		load, finish = syscall.BPF_LD | syscall.BPF_W | syscall.BPF_ABS, syscall.BPF_RET | syscall.BPF_K
		ifEqual      = syscall.BPF_JMP | syscall.BPF_JEQ | syscall.BPF_K
		ifSet        = syscall.BPF_JMP | syscall.BPF_JSET | syscall.BPF_K
		archAt       = 4
		argumentsAt  = 8 // Argument n, counted from 1, is at offset argumentsAt+8*n of struct seccomp_data.
	)
	notify := syscall.SockFilter{Code: finish, K: seccompRetUserNotif}
	allow := syscall.SockFilter{Code: finish, K: seccompRetAllow}
	program := []syscall.SockFilter{
		{Code: load, K: archAt}, {Code: ifEqual, K: abi.arch, Jt: 1}, allow,
		{Code: load}, {Code: ifEqual, K: syscall.SYS_KILL, Jf: 1}, notify,
		{Code: ifEqual, K: syscall.SYS_TGKILL, Jf: 1}, notify,
	}
	for number, c := range fileCalls {
		if !c.isMetadata && s < allFileCalls {
			continue
		}
		if c.flags == 0 {
			program = append(program, syscall.SockFilter{Code: ifEqual, K: number, Jf: 1}, notify)
			continue
		}
		program = append(program, []syscall.SockFilter{
			{Code: ifEqual, K: number, Jf: 4}, {Code: load, K: uint32(argumentsAt + 8*c.flags)},
			{Code: ifSet, K: writeFlags, Jf: 1}, notify, allow,
		}...)
	}
	return program
}

// supervise returns which system calls to intercept for a command with the environment env. If env has Confined and a
// TMPDIR, it replaces Confined by supervised, and the firewall also checks the command's changes to files.
func (f *Firewall) supervise(env []string) scope {
	at := slices.Index(env, Confined)
	for _, variable := range env {
		if folder, ok := strings.CutPrefix(variable, "TMPDIR="); ok && at >= 0 {
			// If this fails, folder stays empty, and the launcher's own filter refuses the calls.
			f.folder, _ = filepath.EvalSymlinks(folder)
		}
	}
	if f.folder == "" {
		return socketCalls
	}
	env[at] = supervised
	if slices.Contains(env, Repeats) {
		return unguardedCalls
	}
	return allFileCalls
}

// handleChange replies to one of the fileCalls. It refuses a change of metadata outside of the command's TMPDIR. It
// only records the other changes outside of TMPDIR, because Landlock refuses them.
func (f *Firewall) handleChange(c call, change fileCall) {
	isOwn := func(path string) bool { return f.folder != "" && strings.HasPrefix(path+"/", f.folder+"/") }
	path, hasLinks, err := c.changed(change)
	f.hasLinks = f.hasLinks || c.number == syscall.SYS_SYMLINKAT
	// Resolving a path is slower than the call itself, so skip it for ordinary writes within the folder. Landlock still
	// refuses a write that this shortcut misjudges.
	if err == nil && hasLinks && (change.isMetadata || f.hasLinks || !isOwn(path) || strings.Contains(path, "..")) {
		path, err = resolve(path, change)
	}
	switch {
	case err == nil && isOwn(path):
	case change.isMetadata && errors.Is(err, fs.ErrNotExist):
		c.finish(syscall.ENOENT)
		return
	case change.isMetadata:
		f.note(change.what + " " + path)
		c.finish(syscall.EPERM)
		return
	// Starting a command writes to /dev/null and /proc, so these are not reported.
	case err == nil && path != os.DevNull && !strings.HasPrefix(path, "/proc/"):
		if _, missing := os.Lstat(path); change.what != "mkdir" || missing != nil {
			f.note(change.what + " " + path)
		}
	}
	c.proceed()
}

// changed returns the absolute path of the file that a call changes, and whether that may have symbolic links.
func (c call) changed(change fileCall) (path string, hasLinks bool, _ error) {
	const workingFolder = -100
	base, name := c.proc("cwd"), ""
	if change.descriptor > 0 && int32(c.args[change.descriptor-1]) != workingFolder {
		base = c.proc("fd/" + strconv.Itoa(int(int32(c.args[change.descriptor-1]))))
	}
	if change.path > 0 && c.args[change.path-1] != 0 {
		var err error
		if name, err = c.readString(c.args[change.path-1]); err != nil {
			return "", false, err
		}
	}
	if name == "" {
		path, err := os.Readlink(base)
		return path, false, err
	} else if !filepath.IsAbs(name) {
		name = base + "/" + name
	}
	return name, true, nil
}

// readString reads a path from the caller's memory.
func (c call) readString(address uint64) (string, error) {
	memory, err := syscall.Open(c.proc("mem"), syscall.O_RDONLY|syscall.O_CLOEXEC, 0) // os.Open makes five calls.
	if err != nil {
		return "", err
	}
	defer func() { _ = syscall.Close(memory) }() // The file was only read, so Close cannot lose data.
	var raw [syscall.PathMax]byte
	n, err := syscall.Pread(memory, raw[:], int64(address)) // The mapping may end after the path.
	text, _, isWhole := bytes.Cut(raw[:max(n, 0)], []byte{0})
	if !isWhole {
		return "", errors.Join(err, syscall.ENAMETOOLONG)
	}
	return string(text), nil
}

// resolve returns the path of a change without the symbolic links that it follows.
func resolve(path string, change fileCall) (string, error) {
	if change.isMetadata || change.what == "write" {
		if whole, err := filepath.EvalSymlinks(path); err == nil {
			return whole, nil
		}
	}
	folder, last := filepath.Split(strings.TrimRight(path, "/"))
	folder, err := filepath.EvalSymlinks(folder)
	return filepath.Join(folder, last), err
}
