// Added to package runtime by windtunnel: the guard that ends an isolated test before a DLL call can reach a server.

package runtime

import (
	"internal/stringslite"
	"unsafe"
)

// seededGuarded lists the functions by which a program could reach a server. ConnectEx is not listed, because it needs
// a call of bind first.
var seededGuarded = [...]struct {
	library, name, why string
	// allows reports whether a call with this name as its first argument is allowed. If it is nil, no call is.
	allows  func(name string) bool
	address uintptr
}{
	{library: "ws2_32.dll", name: "bind", why: seededOwnSockets},
	{library: "ws2_32.dll", name: "connect", why: seededOwnSockets},
	{library: "ws2_32.dll", name: "sendto", why: seededOwnSockets},
	{library: "ws2_32.dll", name: "WSAConnect", why: seededOwnSockets},
	{library: "ws2_32.dll", name: "WSASendTo", why: seededOwnSockets},
	{library: "kernel32.dll", name: "CreateProcessW", why: seededStartsProcess},
	{library: "kernel32.dll", name: "CreateFileW", why: "it opens a named pipe", allows: seededIsNoPipe},
	{library: "kernel32.dll", name: "LoadLibraryW", why: seededCallsC, allows: seededIsBasicLibrary},
	{library: "kernel32.dll", name: "LoadLibraryExW", why: seededCallsC, allows: seededIsBasicLibrary},
}

// This init runs after the init of the portable guard, whose file name sorts earlier in the overlay.
func init() {
	if seededIsIsolated() || seeded.on || seededPlainZones != "" { // the zones say where a plain run may write
		seededFindFileFunctions()
		for i := range seededGuarded {
			f := &seededGuarded[i]
			f.address = seededFunction(f.library, f.name)
		}
	}
}

func seededIsNoPipe(path string) bool {
	rest, isUNC := stringslite.CutPrefix(path, "//")
	_, rest, _ = stringslite.Cut(rest, "/")
	return !isUNC || !stringslite.HasPrefix(rest, "pipe/")
}

// seededIsBasicLibrary reports whether a DLL is one that the standard library loads, too, or one for the terminal.
func seededIsBasicLibrary(name string) bool {
	switch stringslite.TrimSuffix(name, ".dll") {
	case "advapi32", "bcryptprimitives", "crypt32", "dnsapi", "iphlpapi", "kernel32", "mswsock", "netapi32", "ntdll",
		"psapi", "secur32", "shell32", "user32", "userenv", "ws2_32":
		return true
	}
	return false
}

// seededNarrow converts a UTF-16 name, as far as it fits buffer, to lower-case bytes with forward slashes.
func seededNarrow(buffer []byte, wide uintptr) string {
	n := 0
	for ; wide != 0 && n < len(buffer) && *(*uint16)(unsafe.Pointer(wide)) != 0; n, wide = n+1, wide+2 {
		switch c := *(*uint16)(unsafe.Pointer(wide)); {
		case c == '\\':
			buffer[n] = '/'
		case 'A' <= c && c <= 'Z':
			buffer[n] = byte(c - 'A' + 'a')
		default:
			buffer[n] = byte(min(c, 0xff))
		}
	}
	return unsafe.String((*byte)(noescape(unsafe.Pointer(&buffer[0]))), n)
}

// seededGuardDLL is called before each call of a DLL. It needs go:yeswritebarrierrec, because the compiler of Go 1.28
// finds a call path to it from the profiler. That path is never taken.
//
//go:yeswritebarrierrec
//go:nosplit
func seededGuardDLL(call *seededCall) {
	if !seededIsIsolated() && !seededGuardsFiles() {
		return
	}
	systemstack(func() {
		for i := range seededGuarded {
			if f := &seededGuarded[i]; f.address == call.function && call.n > 0 {
				var name [300]byte
				if f.allows == nil || !f.allows(seededNarrow(name[:], *(*uintptr)(unsafe.Pointer(call.args)))) {
					seededGuard(f.why)
				}
			}
		}
		if seededGuardsFiles() {
			seededGuardFileDLL(call)
		}
	})
}
