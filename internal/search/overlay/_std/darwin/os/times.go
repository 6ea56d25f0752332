// Added to package os by windtunnel: the fields with the times of a file.

package os

import "syscall"

func seededTimes(file *syscall.Stat_t) [3]*syscall.Timespec {
	return [...]*syscall.Timespec{&file.Mtimespec, &file.Ctimespec, &file.Atimespec}
}
