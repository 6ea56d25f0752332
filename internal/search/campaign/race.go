package campaign

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// RunWithDetector builds windtunnel with -race, and runs that in place of this process, with the same arguments. It
// returns only if that fails.
func RunWithDetector(ctx context.Context) error {
	if runtime.GOOS != "linux" {
		return errors.New("the race detector watches simulated tasks only on Linux")
	}
	binary, err := buildWithDetector(ctx)
	if err != nil {
		return fmt.Errorf("rebuilding windtunnel with -race needs the go command, a C compiler and a clone: %w", err)
	}
	defer binary.Close()
	_, err = replaceProcess(fmt.Sprint("/proc/self/fd/", binary.Fd()), os.Environ())
	return err
}

// buildWithDetector builds windtunnel with -race, and returns the binary as an open file that is already deleted, so
// that nothing is left behind.
func buildWithDetector(ctx context.Context) (*os.File, error) {
	folder, err := os.MkdirTemp("", "windtunnel-race")
	if err != nil {
		return nil, err
	}
	defer scratch.Remove(folder)
	binary := filepath.Join(folder, "windtunnel")
	_, err = gotool.Run(ctx, ".", "build", "-race", "-ldflags=-w", "-buildvcs=false", "-o", binary,
		module+"/cmd/windtunnel")
	if err != nil {
		return nil, err
	}
	return os.Open(binary)
}
