package firewall

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
)

// maxRefused is the number of different refusals that a firewall reports.
const maxRefused = 16

// userDatabase matches the sockets at which the C library looks up users and groups: nscd, systemd and SSSD.
var userDatabase = regexp.MustCompile(`^((/var)?/run/(nscd/socket|systemd/userdb/[\w.]+)|/var/lib/sss/pipes/nss)$`)

// standInAddress is where sim/overlay connects two real sockets when a program asks for a connection's descriptor. They
// are not looked up in /proc/net, whose content depends on other programs and could change a run.
var standInAddress = netip.AddrFrom4([4]byte{127, 87, 84, 1})

// handle replies to a suspended call.
func (f *Firewall) handle(c call) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if change, ok := fileCalls[c.number]; ok {
		c.reply(f.checkCall(c, change))
		return
	} else if c.number == syscall.SYS_KILL || c.number == syscall.SYS_TGKILL {
		f.handleSignal(c)
		return
	}
	addresses, err := c.addresses()
	if err != nil {
		f.note("a call on a socket whose address cannot be read")
		c.finish(syscall.EPERM)
		return
	}
	f.inodes.add(c.inode()) // Any of these calls may give the socket an address.
	for _, to := range addresses {
		if c.number == abi.bind {
			if errno := f.checkBind(c, to.path); errno != 0 {
				c.finish(errno)
				return
			}
			f.recordBind(c, to)
			continue
		}
		if serve := f.Sockets[filepath.Base(to.path)]; serve != nil && c.number == abi.connect {
			c.finish(redirect(c, serve))
			return
		}
		if errno := f.check(c, to); errno != 0 {
			c.finish(errno)
			return
		}
	}
	c.proceed()
}

// handleSignal replies to a kill or tgkill of a confined command, which may signal only its own threads.
func (f *Firewall) handleSignal(c call) {
	switch {
	case c.number == syscall.SYS_KILL:
		f.note("a signal")
	case c.isInProcess(int32(c.args[0])):
		c.proceed()
		return
	default:
		f.note("a signal to a thread of another process")
	}
	c.finish(syscall.EPERM)
}

// recordBind notes a socket at standInAddress, or the path of a Unix socket that is about to be created. If a file is
// there, the call is going to fail, and the file may be the socket of a real server.
func (f *Firewall) recordBind(c call, at address) {
	if at.ip.Addr() == standInAddress {
		f.standIns.add(c.inode())
	}
	if at.path == "" {
		return
	}
	path := c.absolute(at.path)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	folder, name := filepath.Split(path)
	if folder, err := filepath.EvalSymlinks(folder); err == nil {
		f.paths.add(filepath.Join(folder, name))
	}
}

// check returns the error with which a call to an address fails, or 0 if it may proceed.
func (f *Firewall) check(c call, to address) syscall.Errno {
	switch {
	case to.family == syscall.AF_UNSPEC || to.family == syscall.AF_NETLINK:
		return 0
	case to.path != "":
		return f.checkPath(c, to.path)
	case to.name == "" && !to.ip.IsValid():
		f.note(fmt.Sprint("a socket of address family ", to.family))
		return syscall.ENETUNREACH
	case c.hasOwnNetwork():
		return 0
	case to.name != "":
		return f.checkOwners(nameOwners(readTable("unix"), to.name), "unix "+to.name)
	}
	return f.checkIP(c.protocol(), c.inode(), to.ip)
}

func (f *Firewall) checkPath(c call, path string) syscall.Errno {
	resolved, err := filepath.EvalSymlinks(c.absolute(path))
	if err != nil {
		errno := syscall.ENOENT
		errors.As(err, &errno)
		return errno
	}
	if f.paths[resolved] || userDatabase.MatchString(path) {
		return 0
	}
	f.note("unix " + path)
	return syscall.ECONNREFUSED
}

func (f *Firewall) checkIP(protocol, inode string, to netip.AddrPort) syscall.Errno {
	destination := protocol + " " + to.String()
	if !to.Addr().IsLoopback() && !to.Addr().IsUnspecified() {
		f.note(destination)
		return syscall.ENETUNREACH
	}
	if to.Addr() == standInAddress && f.standIns[inode] {
		return 0
	}
	return f.checkOwners(receivers(readTable(protocol)+readTable(protocol+"6"), protocol, to), destination)
}

// checkOwners allows an address only if sockets of the command have it, and no others. An address that no socket has is
// refused, too: the kernel may forward it to a container.
func (f *Firewall) checkOwners(inodes []string, destination string) syscall.Errno {
	switch {
	case len(inodes) == 0:
		return syscall.ECONNREFUSED
	case slices.ContainsFunc(inodes, func(inode string) bool { return !f.inodes[inode] }):
		f.note(destination)
		return syscall.ECONNREFUSED
	}
	return 0
}

func readTable(name string) string {
	table, _ := os.ReadFile("/proc/self/net/" + name) // A missing table has no sockets.
	return string(table)
}

func (f *Firewall) note(what string) {
	if line := "refused " + what; len(f.refused) < maxRefused && !slices.Contains(f.refused, line) {
		f.refused = append(f.refused, line)
	}
}

// redirect replaces the socket of a connect by one end of a new connection, and passes the other end to serve.
func redirect(c call, serve func(conn *os.File)) syscall.Errno {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return syscall.ECONNREFUSED
	}
	ours := os.NewFile(uintptr(pair[0]), "connection")
	err = errors.Join(
		syscall.SetNonblock(pair[1], c.isNonblocking()), c.replaceDescriptor(pair[1]), syscall.Close(pair[1]))
	if err != nil {
		ours.Close()
		return syscall.ECONNREFUSED
	}
	serve(ours)
	return 0
}
