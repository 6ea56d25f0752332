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

// A fileCall is a system call that changes a file. Its fields are the positions of arguments, from 1, or 0.
type fileCall struct {
	what             string
	descriptor, path int  // With both, the descriptor refers to a folder.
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

// confinedProgram returns the BPF instructions that suspend kill, tgkill and the fileCalls. Other calls continue after
// them.
func confinedProgram() []syscall.SockFilter {
	const (
		load, finish = syscall.BPF_LD | syscall.BPF_W | syscall.BPF_ABS, syscall.BPF_RET | syscall.BPF_K
		ifEqual      = syscall.BPF_JMP | syscall.BPF_JEQ | syscall.BPF_K
		ifSet        = syscall.BPF_JMP | syscall.BPF_JSET | syscall.BPF_K
		archAt       = 4
		argumentsAt  = 8 // of the argument 0, if there were one
	)
	notify := syscall.SockFilter{Code: finish, K: seccompRetUserNotif}
	allow := syscall.SockFilter{Code: finish, K: seccompRetAllow}
	program := []syscall.SockFilter{
		{Code: load, K: archAt}, {Code: ifEqual, K: abi.arch, Jt: 1}, allow,
		{Code: load}, {Code: ifEqual, K: syscall.SYS_KILL, Jf: 1}, notify,
		{Code: ifEqual, K: syscall.SYS_TGKILL, Jf: 1}, notify,
	}
	for number, c := range fileCalls {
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

// supervise makes the firewall judge the changes of a command with an environment, if that is confined.
func (f *Firewall) supervise(env []string) {
	at := slices.Index(env, Confined)
	if at < 0 {
		return
	}
	for _, variable := range env {
		if folder, ok := strings.CutPrefix(variable, "TMPDIR="); ok {
			f.folder, _ = filepath.EvalSymlinks(folder) // Without a folder, the launcher refuses all by itself.
		}
	}
	if f.folder != "" {
		env[at] = supervised
	}
}

// handleChange replies to one of the fileCalls. It refuses a change of metadata outside of the folder. Landlock refuses
// the other changes there, which are only noted.
func (f *Firewall) handleChange(c call, change fileCall) {
	path, err := c.changed(change)
	switch {
	case err == nil && f.folder != "" && (path == f.folder || strings.HasPrefix(path, f.folder+"/")):
	case change.isMetadata && errors.Is(err, fs.ErrNotExist):
		c.finish(syscall.ENOENT)
		return
	case change.isMetadata:
		f.note(change.what + " " + path)
		c.finish(syscall.EPERM)
		return
	case err == nil && path != os.DevNull && !strings.HasPrefix(path, "/proc/"): // The start of a command writes there.
		if _, missing := os.Lstat(path); change.what != "mkdir" || missing != nil {
			f.note(change.what + " " + path)
		}
	}
	c.proceed()
}

// changed returns the path of the file that a call changes, without symbolic links.
func (c call) changed(change fileCall) (string, error) {
	const workingFolder = -100
	base, name := c.proc("cwd"), ""
	if change.descriptor > 0 && int32(c.args[change.descriptor-1]) != workingFolder {
		base = c.proc("fd/" + strconv.Itoa(int(int32(c.args[change.descriptor-1]))))
	}
	if change.path > 0 && c.args[change.path-1] != 0 {
		memory, err := os.Open(c.proc("mem"))
		if err != nil {
			return "", err
		}
		defer memory.Close()
		raw := make([]byte, syscall.PathMax)
		n, err := memory.ReadAt(raw, int64(c.args[change.path-1])) // The mapping may end after the path.
		text, _, isWhole := bytes.Cut(raw[:n], []byte{0})
		if !isWhole {
			return "", errors.Join(err, syscall.ENAMETOOLONG)
		}
		name = string(text)
	}
	if name == "" {
		return os.Readlink(base)
	} else if !filepath.IsAbs(name) {
		name = base + "/" + name
	}
	if whole, err := filepath.EvalSymlinks(name); err == nil && (change.isMetadata || change.what == "write") {
		return whole, nil
	}
	folder, last := filepath.Split(strings.TrimRight(name, "/"))
	folder, err := filepath.EvalSymlinks(folder)
	return filepath.Join(folder, last), err
}
