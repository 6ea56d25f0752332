// Package errno matches errors of the operating system by their Unix names, also on Windows.
//
// On Windows, the constants of package syscall, such as ECONNRESET, are invented numbers that no call returns.
//
// Only the Windows errors about sockets, memory and full disks are covered.
//
//simvet:outside it classifies the errors of real system calls
package errno

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
)

// onWindows has the numbers of Winsock and Win32 for each Unix error.
var onWindows = map[syscall.Errno][]syscall.Errno{
	syscall.EADDRINUSE:    {10048, 52},        // WSAEADDRINUSE, ERROR_DUP_NAME
	syscall.EADDRNOTAVAIL: {10049},            // WSAEADDRNOTAVAIL
	syscall.ECONNREFUSED:  {10061, 1225},      // WSAECONNREFUSED, ERROR_CONNECTION_REFUSED
	syscall.ECONNRESET:    {10054, 10053, 64}, // WSAECONNRESET, WSAECONNABORTED, ERROR_NETNAME_DELETED
	syscall.EHOSTUNREACH:  {10065, 1232},      // WSAEHOSTUNREACH, ERROR_HOST_UNREACHABLE
	syscall.EMFILE:        {10024, 4},         // WSAEMFILE, ERROR_TOO_MANY_OPEN_FILES
	syscall.ENETUNREACH:   {10051, 1231},      // WSAENETUNREACH, ERROR_NETWORK_UNREACHABLE
	syscall.ENOBUFS:       {10055},            // WSAENOBUFS
	syscall.ENOMEM:        {8, 14, 1450},      // ERROR_NOT_ENOUGH_MEMORY, ERROR_OUTOFMEMORY, ERROR_NO_SYSTEM_RESOURCES
	syscall.ENOSPC:        {112, 39},          // ERROR_DISK_FULL, ERROR_HANDLE_DISK_FULL
	syscall.EPIPE:         {10058, 109, 232},  // WSAESHUTDOWN, ERROR_BROKEN_PIPE, ERROR_NO_DATA
	syscall.ETIMEDOUT:     {10060, 121},       // WSAETIMEDOUT, ERROR_SEM_TIMEOUT
}

// Is reports whether err matches a Unix error, or what this system returns in its place.
func Is(err error, unix syscall.Errno) bool { return isOn(runtime.GOOS, err, unix) }

func isOn(goos string, err error, unix syscall.Errno) bool {
	matches := func(number syscall.Errno) bool { return errors.Is(err, number) }
	return matches(unix) || goos == "windows" && slices.ContainsFunc(onWindows[unix], matches)
}

// Text returns the message that Unix has for an error number, so that nodes on all systems name a cause alike.
func Text(number syscall.Errno) string { return textOn(runtime.GOOS, number) }

func textOn(goos string, number syscall.Errno) string {
	if goos == "windows" {
		for unix, numbers := range onWindows {
			if slices.Contains(numbers, number) {
				return unix.Error()
			}
		}
	}
	return number.Error()
}
