//go:build unix

package campaign

import (
	"fmt"
	"os"
	"syscall"
)

// replaceProcess runs a program in place of this process, with the same arguments.
func replaceProcess(binary string, environment []string) (int, error) {
	return 0, fmt.Errorf("run %s: %w", binary, syscall.Exec(binary, os.Args, environment))
}
