// Added to package runtime by windtunnel: changes of files that do not pass package os.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

// seededFileFunctions lists the functions of kernel32.dll that change the files which their first arguments name. A
// zero stands for an argument that is no such file.
var seededFileFunctions = [...]struct {
	name    string
	changes [2]shm.Change
	address uintptr
}{
	{name: "CreateFileW", changes: [2]shm.Change{shm.ChangeContent}},
	{name: "SetFileAttributesW", changes: [2]shm.Change{shm.ChangeContent}},
	{name: "CreateDirectoryW", changes: [2]shm.Change{shm.ChangeEntry}},
	{name: "RemoveDirectoryW", changes: [2]shm.Change{shm.ChangeEntry}},
	{name: "DeleteFileW", changes: [2]shm.Change{shm.ChangeEntry}},
	{name: "MoveFileW", changes: [2]shm.Change{shm.ChangeName, shm.ChangeEntry}},
	{name: "MoveFileExW", changes: [2]shm.Change{shm.ChangeName, shm.ChangeEntry}},
	{name: "ReplaceFileW", changes: [2]shm.Change{shm.ChangeEntry, shm.ChangeName}},
	{name: "CopyFileW", changes: [2]shm.Change{0, shm.ChangeContent}},
	{name: "CreateHardLinkW", changes: [2]shm.Change{shm.ChangeEntry, shm.ChangeName}},
	{name: "CreateSymbolicLinkW", changes: [2]shm.Change{shm.ChangeEntry}},
}

func seededFindFileFunctions() {
	for i := range seededFileFunctions {
		f := &seededFileFunctions[i]
		f.address = seededFunction("kernel32.dll", f.name)
	}
}

// seededGuardFileDLL is called on the system stack before each call of a DLL.
func seededGuardFileDLL(call *seededCall) {
	const writeAccess, openExisting = 0x50010116, 3 // GENERIC_WRITE, GENERIC_ALL, DELETE, and the rights FILE_WRITE_*
	for i := range seededFileFunctions {
		f, args := &seededFileFunctions[i], (*[5]uintptr)(unsafe.Pointer(call.args))
		if f.address != call.function || call.n == 0 ||
			f.name == "CreateFileW" && args[1]&writeAccess == 0 && args[4] == openExisting || !seededGuardsCaller() {
			continue
		}
		var first, second [1024]byte
		for at, how := range f.changes {
			if how != 0 {
				seededGuardPath(seededUTF8(first[:], args[at]), how)
			}
		}
		if f.name == "CreateSymbolicLinkW" {
			seededLinksTo(seededUTF8(first[:], args[0]), seededUTF8(second[:], args[1]))
		} else if f.name == "CreateHardLinkW" {
			seededUses(shm.UsesUnlistedFiles)
		}
	}
}

// seededUTF8 returns the beginning of a name in UTF-16.
func seededUTF8(buffer []byte, wide uintptr) string {
	const high, low, beyond, maxRune = 0xd800, 0xdc00, 0x10000, 4
	n := 0
	for unit := (*[2]uint16)(unsafe.Pointer(wide)); unit != nil && unit[0] != 0 && n+maxRune <= len(buffer); {
		r, size := rune(unit[0]), 2
		if high <= r && r < low && unit[1] >= low {
			r, size = (r-high)<<10+rune(unit[1])-low+beyond, 4
		}
		n += encoderune(buffer[n:], r)
		unit = (*[2]uint16)(unsafe.Add(unsafe.Pointer(unit), size))
	}
	return unsafe.String((*byte)(noescape(unsafe.Pointer(&buffer[0]))), n)
}
