// Added to package runtime by windtunnel: a guard that keeps a run from changing the user's files, by checking calls of
// DLLs. A handle can change its file only with the rights for which it was opened, so few calls on handles are listed.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

var seededFileFunctions = [...]struct {
	library, name string
	address       uintptr
}{
	{"kernel32.dll", "CreateFileW", 0}, {"kernel32.dll", "ReOpenFile", 0}, {"kernel32.dll", "SetFileAttributesW", 0},
	{"kernel32.dll", "CreateDirectoryW", 0}, {"kernel32.dll", "RemoveDirectoryW", 0},
	{"kernel32.dll", "MoveFileW", 0}, {"kernel32.dll", "MoveFileExW", 0}, {"kernel32.dll", "ReplaceFileW", 0},
	{"kernel32.dll", "CopyFileW", 0}, {"kernel32.dll", "CopyFileExW", 0}, {"kernel32.dll", "CreateHardLinkW", 0},
	{"kernel32.dll", "CreateSymbolicLinkW", 0}, {"kernel32.dll", "SetFileInformationByHandle", 0},
	{"ntdll.dll", "NtCreateFile", 0}, {"ntdll.dll", "NtOpenFile", 0}, {"ntdll.dll", "NtSetInformationFile", 0},
	{"kernel32.dll", "DeleteFileW", 0}, {"ws2_32.dll", "bind", 0},
}

func seededFindFileFunctions() { // looks up the address of each guarded function
	seededFindReachFunctions() // looks up the functions with which seededReach resolves paths
	for i := range seededFileFunctions {
		f := &seededFileFunctions[i]
		f.address = seededFunction(f.library, f.name)
	}
}

// seededGuardFileDLL is called on the system stack before each call of a DLL.
func seededGuardFileDLL(call *seededCall) {
	for i := range seededFileFunctions {
		if f := &seededFileFunctions[i]; f.address == call.function && call.n > 0 {
			var a [9]uintptr
			copy(a[:], unsafe.Slice((*uintptr)(unsafe.Pointer(call.args)), call.n))
			lock(&seededGuardState.mu)
			seededGuardFileFunction(f.name, &a)
			unlock(&seededGuardState.mu)
		}
	}
}

// seededWriteAccess has GENERIC_WRITE, GENERIC_ALL, MAXIMUM_ALLOWED, DELETE, WRITE_DAC, WRITE_OWNER, FILE_DELETE_CHILD,
// and the rights FILE_WRITE_*.
const seededWriteAccess = 0x520d0156

// seededTargetPath has the path of the file that is being judged.
var seededTargetPath [shm.MaxPath]byte

func seededGuardFileFunction(function string, a *[9]uintptr) { // checks the paths that a call would change
	const openExisting, deleteOnClose, openLink = 3, 0x4000000, 0x200000
	const ntOpenExisting, ntRename, ntLink, ntRenameEx, ntLinkEx, rename, renameEx = 1, 10, 11, 65, 72, 3, 22
	buffer := &seededTargetPath
	switch function {
	case "CreateFileW":
		if a[1]&seededWriteAccess != 0 || uint32(a[4]) != openExisting || a[5]&deleteOnClose != 0 {
			seededJudge(seededReachWin32(buffer, a[0], a[5]&openLink == 0))
		}
	case "ReOpenFile":
		if a[1]&seededWriteAccess != 0 || a[3]&deleteOnClose != 0 {
			seededJudge(seededAskPath(buffer, a[0])) // seededAskPath returns the path of a handle
		}
	case "SetFileAttributesW", "CreateDirectoryW", "RemoveDirectoryW", "DeleteFileW", "CreateSymbolicLinkW":
		seededJudge(seededReachWin32(buffer, a[0], false)) // resolves the name to its real path
	case "ReplaceFileW":
		for _, name := range a[:3] {
			seededJudge(seededReachWin32(buffer, name, false))
			seededJudge(seededReachWin32(buffer, name, true))
		}
	case "MoveFileW", "MoveFileExW", "CreateHardLinkW":
		seededJudge(seededReachWin32(buffer, a[0], false))
		seededJudge(seededReachWin32(buffer, a[1], false))
	case "CopyFileW", "CopyFileExW":
		seededJudge(seededReachWin32(buffer, a[1], true))
	case "NtCreateFile":
		seededGuardOpen(a[2], a[1], a[8], uint32(a[7]) != ntOpenExisting)
	case "NtOpenFile":
		seededGuardOpen(a[2], a[1], a[5], false)
	case "NtSetInformationFile":
		if class := uint32(a[4]); class == ntRename || class == ntRenameEx || class == ntLink || class == ntLinkEx {
			seededGuardNewName(a[0], a[2], false)
		}
	case "SetFileInformationByHandle":
		if class := uint32(a[1]); class == rename || class == renameEx {
			seededGuardNewName(a[0], a[2], true)
		}
	case "bind":
		seededGuardBind(a[1], uint32(a[2]))
	}
}

// seededJudge ends the process if the run may not change path. An empty path means that the call affects no file.
func seededJudge(path string) {
	if path != "" && !seededZoneOf(path).IsOpen() {
		seededRefuse(path) // the path is in no zone that the run may change
	} else if path != "" {
		seededListChange(path)
	}
}

func seededGuardOpen(attributes, access, options uintptr, mayCreate bool) { // checks NtCreateFile, NtOpenFile
	const deleteOnClose, byID, dontFollow = 0x1000, 0x2000, 0x1000
	object := (*seededObject)(unsafe.Pointer(attributes))
	switch {
	case object == nil || object.name == nil:
	case access&seededWriteAccess == 0 && options&deleteOnClose == 0 && !mayCreate:
	case options&byID != 0:
		seededJudge(seededUnresolved) // a placeholder for a path that cannot be determined
	default:
		follows := options&seededOpenLink == 0 && object.attributes&dontFollow == 0
		seededJudge(seededReach(&seededTargetPath, object.root, object.name.units(), follows))
	}
}

// seededGuardNewName judges a call that renames an open file, or gives it a hard link.
func seededGuardNewName(handle, information uintptr, isWin32 bool) {
	to := (*struct { // FILE_RENAME_INFORMATION
		flags, root uintptr
		size        uint32
		name        uint16
	})(unsafe.Pointer(information))
	if to == nil {
		return
	}
	seededJudge(seededAskPath(&seededTargetPath, handle))
	switch {
	case to.root == 0 && isWin32:
		seededJudge(seededReachWin32(&seededTargetPath, uintptr(unsafe.Pointer(&to.name)), false))
	case to.root == 0 && to.name != '\\': // The file stays in its folder.
		seededUses(shm.UsesUnlistedFiles) // notes that the list of changed files may be incomplete
	default:
		seededJudge(seededReach(&seededTargetPath, to.root, unsafe.Slice(&to.name, to.size/2), false))
	}
}

// seededGuardBind judges the file of a Unix socket.
func seededGuardBind(address uintptr, size uint32) {
	const unix, pathAt, maxSize = 1, 2, 110
	bytes := (*[maxSize]byte)(unsafe.Pointer(address))
	if bytes != nil && size > pathAt && bytes[0] == unix && bytes[pathAt] != 0 {
		name := unsafe.String(&bytes[pathAt], min(size, maxSize)-pathAt)
		seededJudge(seededReachWin32(&seededTargetPath, seededUTF16(name), false))
	}
}
