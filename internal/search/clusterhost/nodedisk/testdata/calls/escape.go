package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// escape tries to change the file "settings" of the machine, and its folder. That is the test's own: it has two paths,
// /etc and outside.
func escape(outside string) {
	up := strings.Repeat("../", 20)
	check(os.Symlink(up+outside, "/relative"))
	check(os.Symlink(outside, "/absolute"))
	check(os.Symlink("/proc/self/root"+outside, "/through"))
	check(os.Symlink("/dev/.."+outside, "/device"))
	check(os.WriteFile("/own", nil, 0o644))
	root, file := open("/", os.O_RDONLY), open("/etc/settings", os.O_RDONLY)
	borrowed := open("/etc/folder", os.O_RDONLY)
	changeDescriptor(fd(file))
	changeDescriptor(fd(borrowed))
	report(unix.Chmod(fmt.Sprint("/proc/self/fd/", fd(file)), 0o600))
	must(open("/etc/settings", os.O_WRONLY|os.O_APPEND).WriteString(" and the node"))
	fmt.Println(string(must(os.ReadFile("/etc/settings"))))
	check(os.Remove("/etc/settings"))
	for _, folder := range []string{
		"/etc", "/usr/../etc", outside, up + outside, "/relative", "/absolute", "/through", "/device",
		"/dev/.." + outside, "/proc/self/root" + outside, "/proc/self/cwd/" + up + outside,
		fmt.Sprintf("/proc/%d/root%s", os.Getppid(), outside), fmt.Sprintf("/proc/self/fd/%d/..", fd(borrowed)),
	} {
		changePath(unix.AT_FDCWD, folder+"/settings")
	}
	changePath(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", fd(file)))
	changePath(fd(root), up+outside+"/settings")
	changePath(fd(borrowed), "../settings")
	changePath(must(unix.Open("/relative", unix.O_PATH|unix.O_NOFOLLOW, 0)), "settings")
	unix.Rmdir("/etc/folder")
	check(os.Symlink(up+outside, "/etc/folder"))
	changePath(fd(borrowed), "settings")
	report(unix.Rmdir("/"))
	report(unix.Rename("/", "/moved"))
	check(borrowed.Chdir())
	changePath(unix.AT_FDCWD, "../settings")
	check(root.Chdir())
	fmt.Println("device:", result(unix.Mknod("/null", unix.S_IFCHR|0o666, int(unix.Mkdev(1, 3)))))
	fmt.Println("root:", result(unix.Chroot("/")))
	fmt.Println("null:", result(os.WriteFile("/dev/null", data(1), 0o644)))
	check(errorOf(open("/dev/stdout", os.O_WRONLY|os.O_APPEND).WriteString("printed\n")))
	if len(os.Args) > 3 { // only the kernel can stop another program
		fmt.Println("other program fails:", exec.Command("/bin/sh", "-c", "echo >> /etc/settings").Run() != nil)
		fmt.Println("signal:", result(unix.Kill(os.Getppid(), 0)))
	}
}

// report prints an error that comes from Landlock: a kernel without it would have allowed the call.
func report(err error) {
	if result(err) == "EACCES" {
		fmt.Println("only the kernel has refused a call")
	}
}

func changePath(from int, path string) {
	old := []unix.Timeval{{Sec: 1}, {Sec: 1}}
	report(unix.Fchmodat(from, path, 0o600, 0))
	report(unix.Fchownat(from, path, 0, 0, 0))
	report(unix.Futimesat(from, path, old))
	if unix.Linkat(from, path, unix.AT_FDCWD, "/link", unix.AT_SYMLINK_FOLLOW) == nil {
		check(os.WriteFile("/link", data(1), 0o644))
		check(os.Remove("/link"))
	}
	if from == unix.AT_FDCWD {
		report(syscall.Utimes(path, []syscall.Timeval{{Sec: 1}, {Sec: 1}}))
		report(syscall.Utime(path, &syscall.Utimbuf{}))
		report(os.Chtimes(path, time.Unix(1, 0), time.Unix(1, 0)))
		report(unix.Setxattr(path, "user.a", data(1), 0))
		report(unix.Truncate(path, 1))
	}
	name := must(unix.BytePtrFromString(path))
	_, _, errno := unix.RawSyscall(unix.SYS_FCHMODAT, uintptr(from), uintptr(unsafe.Pointer(name)), 0o600)
	report(errno)
	for _, flags := range []int{os.O_WRONLY | os.O_APPEND, os.O_RDWR, os.O_TRUNC, os.O_WRONLY | os.O_CREATE} {
		opened, err := unix.Openat(from, path, flags, 0o644)
		report(err)
		if err == nil {
			unix.Write(opened, data(1))
			check(unix.Close(opened))
		}
	}
	report(unix.Mkdirat(from, path+".new", 0o755))
	report(unix.Symlinkat("a", from, path+".link"))
	report(unix.Renameat(from, path, from, path+".old"))
	report(unix.Unlinkat(from, path, 0))
}

func changeDescriptor(fd int) {
	const noDump = 0x40
	report(unix.Fchmod(fd, 0o700))
	report(unix.Fchown(fd, 0, 0))
	report(unix.Fchownat(fd, "", 0, 0, unix.AT_EMPTY_PATH))
	report(unix.Futimes(fd, nil))
	report(unix.Fsetxattr(fd, "user.a", data(1), 0))
	report(unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, noDump))
	report(unix.Linkat(fd, "", unix.AT_FDCWD, "/linked", unix.AT_EMPTY_PATH))
	_, _, errno := unix.Syscall6(unix.SYS_UTIMENSAT, uintptr(fd), 0, 0, 0, 0, 0)
	report(errno)
}
