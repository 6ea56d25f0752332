// Added to package os by windtunnel: access to the times of a file. The prefix "seeded" marks added names.

package os

import "syscall"

func seededTimes(file *syscall.Stat_t) [3]*syscall.Timespec {
	return [...]*syscall.Timespec{&file.Mtim, &file.Ctim, &file.Atim}
}
