//go:build !unix

package campaign

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

// replaceProcess runs a program with the arguments and the console of this process, and returns its exit code.
func replaceProcess(binary string, environment []string) (int, error) {
	// No signals are forwarded, because the child gets interrupts from the console.
	command := exec.CommandContext(context.Background(), binary, os.Args[1:]...)
	command.Env, command.Stdout, command.Stderr = environment, os.Stdout, os.Stderr
	if err := command.Run(); command.ProcessState == nil {
		return 0, fmt.Errorf("run %s: %w", binary, err)
	}
	return command.ProcessState.ExitCode(), nil
}
