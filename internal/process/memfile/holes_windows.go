package memfile

import (
	"os"
	"syscall"
)

// allowHoles makes a file sparse. Otherwise, when a page is first written, NTFS fills the file with zeros up to that
// page. If the file system refuses, a run only takes longer.
func allowHoles(file *os.File) {
	const setSparse = 0x900c4 // FSCTL_SET_SPARSE
	_ = syscall.DeviceIoControl(syscall.Handle(file.Fd()), setSparse, nil, 0, nil, 0, new(uint32), nil)
}
