// Added to package runtime by windtunnel: which file a name reaches. The kernel opens the file or its folder, and tells
// the final path. All of this runs on the system stack, under seededGuardState.mu.
//
// A path is absolute and has slashes, or is seededUnresolved. It is empty if the name reaches a device, or no file.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

const seededOpenLink = 0x200000 // FILE_OPEN_REPARSE_POINT

// seededName is a UNICODE_STRING.
type seededName struct {
	size, capacity uint16 // bytes
	address        uintptr
}

func (n *seededName) units() []uint16 {
	return unsafe.Slice((*uint16)(unsafe.Pointer(n.address)), n.size/2)
}

// seededObject is an OBJECT_ATTRIBUTES.
type seededObject struct {
	size              uint32
	root              uintptr
	name              *seededName
	attributes        uint32
	security, quality uintptr
}

// seededReachState has the addresses of functions, and the buffers for their arguments.
var seededReachState struct {
	convertName, freeName, open, close, finalPath uintptr

	argument, final [shm.MaxPath]uint16
}

func seededFindReachFunctions() {
	s := &seededReachState
	s.convertName = seededFunction("ntdll.dll", "RtlDosPathNameToNtPathName_U")
	s.freeName = seededFunction("ntdll.dll", "RtlFreeUnicodeString")
	s.open, s.close = seededFunction("ntdll.dll", "NtOpenFile"), seededFunction("ntdll.dll", "NtClose")
	s.finalPath = seededFunction("kernel32.dll", "GetFinalPathNameByHandleW")
}

// seededRealPath returns the path of a file with the links in its folders resolved.
func seededRealPath(buffer *[shm.MaxPath]byte, name string) string {
	if path := seededReachWin32(buffer, seededUTF16(name), false); path != seededUnresolved {
		return path
	}
	return ""
}

// seededReachWin32 is like seededReach, for a Win32 name. wide is the address of that name in UTF-16.
func seededReachWin32(buffer *[shm.MaxPath]byte, wide uintptr, follows bool) string {
	var name seededName
	address := uintptr(unsafe.Pointer(&name))
	if wide == 0 || uint8(seededStdcall(seededReachState.convertName, wide, address, 0, 0)) == 0 {
		return ""
	}
	path := seededReach(buffer, 0, name.units(), follows)
	seededStdcall(seededReachState.freeName, address)
	return path
}

// seededReach resolves an NT object name, relative to the handle root (if not 0). With follows, it follows a last link.
func seededReach(buffer *[shm.MaxPath]byte, root uintptr, name []uint16, follows bool) string {
	const invalidName, noName, noPath, badPath = 0xc0000033, 0xc0000034, 0xc000003a, 0xc000003b
	const deletePending = 0xc0000056
	for len(name) > len(`\??\C:\`) && name[len(name)-1] == '\\' {
		name = name[:len(name)-1]
	}
	if len(name) == 0 {
		return seededAskPath(buffer, root)
	} else if root == 0 && seededIsDevice(name) {
		return ""
	}
	if follows {
		if path, status := seededOpenedPath(buffer, root, name, 0); status == 0 {
			return path
		}
	}
	if path, status := seededOpenedPath(buffer, root, name, seededOpenLink); status == 0 && follows {
		return seededUnresolved // The link's target cannot be opened, and the call may create it.
	} else if status == 0 {
		return path
	}
	last := len(name)
	for last > 0 && (name[last-1] != '\\' || last == len(name)) {
		last--
	}
	folder, status := "", uint32(0)
	if last > 0 {
		folder, status = seededOpenedPath(buffer, root, name[:last], 0)
	} else {
		folder = seededAskPath(buffer, root)
	}
	switch {
	case status == invalidName, status == noName, status == noPath, status == badPath, status == deletePending:
		return ""
	case status != 0, folder == "", folder == seededUnresolved, len(folder) == len(buffer):
		return seededUnresolved
	}
	n := len(stringslite.TrimSuffix(folder, "/"))
	buffer[n] = '/'
	return stringslite.TrimSuffix(seededAppendUTF8(buffer, n+1, name[last:]), "/")
}

// seededIsDevice reports whether an NT object name is the null device, the console, a pipe or a socket.
func seededIsDevice(name []uint16) bool {
	var wide [24]uint16
	var narrow [len(wide)]byte
	copy(wide[:len(wide)-1], name)
	switch start := seededNarrow(narrow[:], uintptr(unsafe.Pointer(&wide))); start {
	case "/??/nul", "/??/con", "/??/conin$", "/??/conout$":
		return true
	default:
		return seededHasPrefix(start, "/??/pipe/", "/device/namedpipe/", "/device/afd")
	}
}

// seededOpenedPath opens a file without a right that could conflict with another handle. It returns the path, or the
// status with which it has failed.
func seededOpenedPath(buffer *[shm.MaxPath]byte, root uintptr, units []uint16, options uintptr) (string, uint32) {
	const readAttributes, shareAll, ignoreCase, forBackup = 0x80, 7, 0x40, 0x4000
	var handle uintptr
	var block [2]uintptr // IO_STATUS_BLOCK
	size := uint16(2 * len(units))
	name := seededName{size, size, uintptr(unsafe.Pointer(&units[0]))}
	object := seededObject{size: uint32(unsafe.Sizeof(seededObject{})), root: root, name: &name, attributes: ignoreCase}
	status := uint32(seededStdcall(seededReachState.open, uintptr(unsafe.Pointer(&handle)), readAttributes,
		uintptr(unsafe.Pointer(&object)), uintptr(unsafe.Pointer(&block)), shareAll, options|forBackup))
	KeepAlive(&object)
	if status != 0 {
		return "", status
	}
	path := seededAskPath(buffer, handle)
	seededStdcall(seededReachState.close, handle)
	return path, 0
}

// seededAskPath returns the path of a handle.
func seededAskPath(buffer *[shm.MaxPath]byte, handle uintptr) string {
	const long = len(`\\?\`) // the prefix of an extended-length path
	final := &seededReachState.final
	n := int(uint32(seededStdcall(seededReachState.finalPath, handle, uintptr(unsafe.Pointer(final)), shm.MaxPath, 0)))
	if n <= long || n >= len(final) {
		return seededUnresolved
	}
	if final[long+1] == ':' {
		return seededAppendUTF8(buffer, 0, final[long:n])
	}
	if !stringslite.HasPrefix(seededAppendUTF8(buffer, 0, final[long:n]), "UNC/") {
		return seededUnresolved
	}
	buffer[0] = '/'
	return seededAppendUTF8(buffer, 1, final[long+len("UNC"):n])
}

// seededAppendUTF8 returns the first n bytes of a buffer, followed by a name with slashes.
func seededAppendUTF8(buffer *[shm.MaxPath]byte, n int, name []uint16) string {
	const high, low, beyond, maxRune = 0xd800, 0xdc00, 0x10000, 4 // UTF-16 surrogates; the bytes of a rune in UTF-8
	for i := 0; i < len(name); i++ {
		r := rune(name[i])
		if n+maxRune > len(buffer) {
			return seededUnresolved
		} else if r == '\\' {
			r = '/'
		} else if high <= r && r < low && i+1 < len(name) && name[i+1] >= low {
			i++
			r = (r-high)<<10 + rune(name[i]) - low + beyond
		}
		n += encoderune(buffer[n:], r)
	}
	return unsafe.String(&buffer[0], n)
}

// seededUTF16 returns the address of a name in UTF-16, which is valid until the next call.
func seededUTF16(name string) uintptr {
	const high, low, beyond = 0xd800, 0xdc00, 0x10000
	wide, n := &seededReachState.argument, 0
	for _, r := range name[:min(len(name), len(wide)-1)] {
		if r >= beyond {
			wide[n], r = uint16(high+(r-beyond)>>10), low+(r-beyond)&0x3ff
			n++
		}
		wide[n] = uint16(r)
		n++
	}
	wide[n] = 0
	return uintptr(unsafe.Pointer(wide))
}
