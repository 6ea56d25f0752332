package firewall

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// supervise returns which system calls to suspend for a command with the environment env. If env has Confined and a
// TMPDIR, it replaces Confined by supervised.
func (f *Firewall) supervise(env []string) (s scope) {
	if !f.Outside {
		s = socketCalls
	}
	at := slices.Index(env, Confined)
	if at < 0 && f.monitor == nil {
		return s
	}
	for _, variable := range slices.Backward(env) {
		if folder, ok := strings.CutPrefix(variable, "TMPDIR="); ok {
			// If this fails, no change there is allowed.
			folder, _ = filepath.Abs(folder)
			f.temporary, _ = filepath.EvalSymlinks(folder)
			break
		}
	}
	if at < 0 {
		return s | metadataCalls | contentCalls
	} else if f.temporary == "" { // The launcher's own filter refuses the calls.
		return s
	}
	env[at], f.isConfined = supervised, true
	if slices.Contains(env, Repeats) {
		return s | signalCalls | metadataCalls
	}
	return s | signalCalls | metadataCalls | contentCalls
}

// checkCall returns the error with which one of the fileCalls fails, or 0 if it may proceed.
func (f *Firewall) checkCall(c call, change fileCall) syscall.Errno {
	targets, err := c.targets(change)
	return f.checkTargets(c, change.what, targets, err)
}

// checkBind is checkCall for a bind to an address with a path, which may be empty.
func (f *Firewall) checkBind(c call, name string) syscall.Errno {
	if name == "" || f.monitor == nil {
		return 0
	}
	file, exists, err := c.resolve("root", "cwd", name, false)
	if exists {
		return syscall.EADDRINUSE
	}
	return f.checkTargets(c, "bind", []target{{path: file, use: creates}}, err)
}

// checkTargets decides on a change of some files, and records it. err is why the files are not known.
func (f *Firewall) checkTargets(c call, what string, targets []target, err error) syscall.Errno {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	} else if err != nil {
		return f.refuse(c, what, err.Error())
	}
	closed := slices.IndexFunc(targets, func(t target) bool { return !f.zoneOf(t).IsOpen() && !t.isStream() })
	if closed < 0 {
		for _, t := range targets {
			if f.zoneOf(t) == shm.ZoneCopy && (t.use != creates || !t.exists) {
				f.monitor.Change(t.path)
			}
		}
		return 0
	}
	for _, t := range targets {
		if errno := t.failure(); errno != 0 {
			return errno
		}
	}
	if isDispensable(targets[closed].path, c.command()) {
		return syscall.EACCES
	}
	return f.refuse(c, what, targets[closed].path)
}

func (f *Firewall) zoneOf(t target) shm.Zone {
	switch {
	case t.path == "", shm.IsBelow(t.path, f.temporary):
		return shm.ZoneTemporary
	case f.isConfined && shm.IsBelow(t.path, "/proc") && t.use == opens: // as when the command is started
		return shm.ZoneShared
	case f.isConfined, f.monitor == nil:
		return shm.ZoneClosed
	}
	return f.monitor.Zones.Of(t.path, shm.ChangeEntry) // The path has no links left.
}

// refuse records a refusal, and returns its error.
func (f *Firewall) refuse(c call, what, file string) syscall.Errno {
	switch {
	case !c.isPending():
	case f.isConfined:
		f.note(what + " " + file)
	case f.monitor != nil:
		f.monitor.Refuse(file)
	}
	return syscall.EACCES
}

// isStream reports whether the call opens a terminal, a pipe or the like, which keep no content.
func (t target) isStream() bool {
	if t.use != opens || !t.exists {
		return false
	}
	info, err := os.Lstat(t.path)
	return err == nil && info.Mode()&(fs.ModeCharDevice|fs.ModeNamedPipe|fs.ModeSocket) != 0
}

// failure returns the error that the call would also get without the firewall, or 0. Such a call changes nothing, and
// tests make it on purpose, so it is no refusal.
func (t target) failure() syscall.Errno {
	const exclusive, writable = syscall.O_CREAT | syscall.O_EXCL, 2
	needsFile := t.use != creates && t.use != replaces && (t.use != opens || t.flags&syscall.O_CREAT == 0)
	info, _ := os.Lstat(t.path) // nil for a file that does not exist
	changed := path.Dir(t.path)
	switch {
	case t.path == "":
		return 0
	case needsFile && !t.exists:
		return syscall.ENOENT
	case t.exists && (t.use == creates || t.use == opens && t.flags&exclusive == exclusive):
		return syscall.EEXIST
	case t.use == alters, t.use == altersLink, t.use == links:
		return 0
	case (t.use == opens || t.use == truncates) && info != nil && info.IsDir():
		return syscall.EISDIR
	case (t.use == opens || t.use == truncates) && t.exists:
		changed = t.path
	}
	errno, _ := errors.AsType[syscall.Errno](syscall.Access(changed, writable))
	return errno
}

// isDispensable reports whether a common tool changes a path only for its own sake, and works as well without that.
// command has the arguments of the tool's process.
func isDispensable(file string, command []string) bool {
	switch tool := path.Base(command[0]); {
	case tool == "git": // These commands refresh the index if they get its lock. The go command runs git status.
		return path.Base(file) == "index.lock" &&
			slices.Contains([]string{"status", "diff", "describe"}, gitSubcommand(command[1:]))
	case tool == "dlv": // for its settings and its history
		return true
	case tool == "go", tool == "gofmt", strings.Contains(command[0], "/pkg/tool/"): // for their telemetry
		return strings.Contains(file, "/go/telemetry") || strings.HasSuffix(strings.TrimSuffix(file, "/go"), "/.config")
	}
	return strings.Contains(file+"/", "/__pycache__/")
}

// gitSubcommand returns the first argument of git that is no option.
func gitSubcommand(args []string) string {
	for i := 0; i < len(args); i++ {
		if args[i] == "-c" || args[i] == "-C" {
			i++
		} else if !strings.HasPrefix(args[i], "-") {
			return args[i]
		}
	}
	return ""
}
