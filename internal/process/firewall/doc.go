// Package firewall lets a command and its descendants reach only the sockets that they have opened themselves.
//
// The command starts under a seccomp filter. When it binds, connects or sends to an address, the kernel suspends it and
// asks this process, which lets the call continue or fails it; see seccomp_unotify(2). That needs neither privileges
// nor namespaces, and unlike a network namespace it also covers Unix sockets with a path.
//
// With a [writes.Monitor], the firewall judges each system call that changes a file in the same way. A file that the
// command may not change is called closed. For a command that package confine has restricted, the firewall allows
// changes of file metadata below the command's TMPDIR, and reports the calls that are refused.
//
// It prevents accidents, and is no defence against a hostile program: another thread can change an address or a path
// after it was checked, and 32-bit programs are not filtered.
//
// The package needs Linux 5.9 on amd64 or arm64. It imports no other module, because internal/search/overlay uses it.
//
// Two further kinds of connections are allowed. The C library may look up users at the sockets of nscd, systemd and
// SSSD. A socket that is bound to 127.87.84.1 may reach any port of that address, which the overlay uses for its
// own sockets. A Unix socket that was renamed after its creation is refused, even if the test has created it.
//
// A write through a bind mount counts as a write to its source. A hard link to a closed file fails as it does between
// file systems. io_uring is turned off, because its operations could not be seen. A signal without SA_RESTART can fail
// a call with EINTR while it is judged; such a run is repeated.
//
//simvet:outside it runs other processes
package firewall
