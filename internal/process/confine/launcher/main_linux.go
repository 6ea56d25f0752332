// Command launcher confines itself, and then executes its arguments, if it has any.
//
// Landlock limits which files it writes and executes. A seccomp filter refuses what Landlock does not cover: new
// processes, signals, and changes of a file's metadata. The program inherits both. Neither limits what it reads. Behind
// a firewall.Firewall, the filter allows the calls that the firewall checks.
//
// Package confine builds it on the user's machine, so it imports only the standard library.
//
//simvet:outside it runs a program
package main

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"unsafe"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		const cannotExecute = 126 // The shell uses this code, too.
		_, _ = os.Stderr.WriteString("confine: " + err.Error() + "\n")
		os.Exit(cannotExecute)
	}
}

func run(command []string) error {
	const setNoNewPrivs = 38
	runtime.LockOSThread() // The restrictions belong to a thread, and only this thread survives Exec.
	if _, _, errno := syscall.RawSyscall6(syscall.SYS_PRCTL, setNoNewPrivs, 1, 0, 0, 0, 0); errno != 0 {
		return os.NewSyscallError("prctl", errno)
	}
	rules := map[string]uint64{os.Getenv("TMPDIR"): changes | refer | truncate, os.DevNull: writeFile | truncate}
	if len(command) > 0 {
		rules[command[0]] = execute
		if loader := loaderOf(command[0]); loader != "" {
			rules[loader] = execute
		}
	}
	if err := restrictFiles(rules); err != nil {
		return err
	}
	const variable = "WINDTUNNEL_CONFINED" // see firewall.Confined
	if err := restrictCalls(os.Getenv(variable) == "supervised"); err != nil || len(command) == 0 {
		return err
	}
	if err := os.Unsetenv(variable); err != nil {
		return err
	}
	return os.NewSyscallError("execve", syscall.Exec(command[0], command, os.Environ()))
}

// loaderOf returns the dynamic loader that a 64-bit ELF file names, or "". If the file is damaged, Exec reports that.
func loaderOf(path string) string {
	// These are the offsets of e_phoff and e_phnum in the ELF header, the size of a program header, PT_INTERP and
	// PATH_MAX.
	const tableAt, countAt, entrySize, interpreter, maxPath = 32, 56, 56, 3, 4096
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	number := func(at int64, size int) (n int64) { // Both supported architectures are little-endian.
		_, _ = file.ReadAt((*[8]byte)(unsafe.Pointer(&n))[:size], at)
		return n
	}
	for i := int64(0); i < number(countAt, 2); i++ {
		entry := number(tableAt, 8) + i*entrySize
		if size := number(entry+32, 8); number(entry, 4) == interpreter && size > 1 && size < maxPath {
			name := make([]byte, size-1)
			_, _ = file.ReadAt(name, number(entry+8, 8))
			return string(name)
		}
	}
	return ""
}

// The access rights of <linux/landlock.h>.
const (
	execute   = 1 << 0
	writeFile = 1 << 1
	changes   = writeFile | 0x1ff0 // write files, and remove and create files of all kinds
	refer     = 1 << 13            // since version 2
	truncate  = 1 << 14            // since version 3
)

// restrictFiles leaves only the right to read, and some more rights below certain paths.
func restrictFiles(rules map[string]uint64) error {
	const createRuleset, addRule, restrictSelf, askVersion, pathBeneath = 444, 445, 446, 1, 1
	version, _, errno := syscall.Syscall(createRuleset, 0, 0, askVersion)
	if errno != 0 {
		return os.NewSyscallError("landlock", errno)
	}
	if version < 3 {
		return errors.New("this version of Landlock lets a program truncate any file")
	}
	handled := uint64(execute | changes | refer | truncate)
	set, _, errno := syscall.Syscall(createRuleset, uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled), 0)
	if errno != 0 {
		return os.NewSyscallError("landlock_create_ruleset", errno)
	}
	for path, rights := range rules {
		fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
		if err != nil {
			return &os.PathError{Op: "open", Path: path, Err: err}
		}
		rule := [2]uint64{rights, uint64(fd)}
		_, _, errno := syscall.Syscall6(addRule, set, pathBeneath, uintptr(unsafe.Pointer(&rule)), 0, 0, 0)
		if errno != 0 {
			return os.NewSyscallError("landlock_add_rule", errno)
		}
	}
	if _, _, errno := syscall.Syscall(restrictSelf, set, 0, 0); errno != 0 {
		return os.NewSyscallError("landlock_restrict_self", errno)
	}
	return nil
}

// refusedCalls returns the system calls that start or signal a process, and the calls that change the mode, owner,
// times or attributes of a file. Landlock does not cover these. isSupervised says that a firewall.Firewall checks some
// of the calls instead.
func refusedCalls(isSupervised bool) []uint32 {
	const pidfdSendSignal, ioUringSetup, fchmodat2, setxattrat, removexattrat = 424, 425, 452, 463, 466
	calls := []uint32{
		syscall.SYS_TKILL, syscall.SYS_RT_SIGQUEUEINFO, syscall.SYS_RT_TGSIGQUEUEINFO, pidfdSendSignal, ioUringSetup,
		syscall.SYS_LREMOVEXATTR, setxattrat, removexattrat,
	}
	if !isSupervised {
		calls = append(calls, syscall.SYS_KILL, syscall.SYS_FCHMOD, syscall.SYS_FCHMODAT, fchmodat2,
			syscall.SYS_FCHOWN, syscall.SYS_FCHOWNAT, syscall.SYS_UTIMENSAT, syscall.SYS_SETXATTR,
			syscall.SYS_LSETXATTR, syscall.SYS_FSETXATTR, syscall.SYS_REMOVEXATTR, syscall.SYS_FREMOVEXATTR)
	}
	if runtime.GOARCH == "amd64" {
		const fork, vfork, chmod, chown, lchown, utime, utimes, futimesat = 57, 58, 90, 92, 94, 132, 235, 261
		calls = append(calls, fork, vfork, chmod, chown, lchown, utime, utimes, futimesat)
	}
	return calls
}

// restrictCalls installs a seccomp filter that refuses refusedCalls, each clone that does not create a thread, and each
// tgkill for another process. If isSupervised is set, a firewall judges tgkill instead.
func restrictCalls(isSupervised bool) error {
	const (
		load     = syscall.BPF_LD | syscall.BPF_W | syscall.BPF_ABS
		ifEqual  = syscall.BPF_JMP | syscall.BPF_JEQ | syscall.BPF_K
		ifSet    = syscall.BPF_JMP | syscall.BPF_JSET | syscall.BPF_K
		finish   = syscall.BPF_RET | syscall.BPF_K
		allow    = 0x7fff0000
		fail     = 0x50000
		clone3   = 435
		firstAt  = 16 // the first argument in struct seccomp_data
		byFilter = 2  // SECCOMP_MODE_FILTER
	)
	refuse := syscall.SockFilter{Code: finish, K: fail | uint32(syscall.EPERM)}
	program := []syscall.SockFilter{{Code: load}}
	for _, call := range refusedCalls(isSupervised) {
		program = append(program, syscall.SockFilter{Code: ifEqual, K: call, Jf: 1}, refuse)
	}
	if !isSupervised {
		program = append(program, []syscall.SockFilter{
			{Code: ifEqual, K: syscall.SYS_TGKILL, Jf: 4},
			{Code: load, K: firstAt}, {Code: ifEqual, K: uint32(os.Getpid()), Jt: 1}, refuse, {Code: finish, K: allow},
		}...)
	}
	program = append(program, []syscall.SockFilter{
		// A filter cannot read the flags of clone3. With this error, the C library falls back to clone.
		{Code: ifEqual, K: clone3, Jf: 1}, {Code: finish, K: fail | uint32(syscall.ENOSYS)},
		{Code: ifEqual, K: syscall.SYS_CLONE, Jf: 3},
		{Code: load, K: firstAt}, {Code: ifSet, K: syscall.CLONE_THREAD, Jt: 1}, refuse,
		{Code: finish, K: allow},
	}...)
	filter := syscall.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
	_, _, errno := syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_SET_SECCOMP, byFilter,
		uintptr(unsafe.Pointer(&filter)))
	if errno != 0 {
		return os.NewSyscallError("seccomp", errno)
	}
	return nil
}
