package memfile

import (
	"os"
	"syscall"
)

// allowHoles keeps NTFS from writing the zeros before a page. On a file system that refuses, a run only takes longer.
func allowHoles(file *os.File) {
	const setSparse = 0x900c4 // FSCTL_SET_SPARSE
	_ = syscall.DeviceIoControl(syscall.Handle(file.Fd()), setSparse, nil, 0, nil, 0, new(uint32), nil)
}
