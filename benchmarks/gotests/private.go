package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

// private returns a command that runs in a network namespace of its own, in which there is only loopback. Nothing that
// it does can reach another process of this machine, or another machine.
func private(ctx context.Context, folder string, args ...string) *exec.Cmd {
	inside := append([]string{"--map-root-user", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}, args...)
	command := exec.CommandContext(ctx, "unshare", inside...)
	command.Dir = folder
	command.Env = append(os.Environ(), "GOPROXY=off", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=mod", "GOWORK=off")
	command.WaitDelay = time.Second
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	return command
}

// checkPrivate returns an error unless private commands have loopback, and nothing else.
func checkPrivate(ctx context.Context) error {
	devices, err := private(ctx, ".", "ip", "-oneline", "link", "show", "up").CombinedOutput()
	if err != nil {
		return fmt.Errorf("tests of others need a network of their own, and this machine cannot make one: %w: %s",
			err, bytes.TrimSpace(devices))
	}
	lines := strings.TrimSpace(string(devices))
	if strings.Contains(lines, "\n") || !strings.Contains(lines, " lo:") {
		return fmt.Errorf("a private network has more than loopback: %s", lines)
	}
	return nil
}

// output runs a command that runs no tests, and returns what it prints.
func output(ctx context.Context, folder, name string, args ...string) ([]byte, error) {
	command := exec.CommandContext(ctx, name, args...)
	command.Dir = folder
	out, err := command.Output()
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		return out, fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, lastLine(failed.Stderr))
	}
	return out, err
}

func lastLine(text []byte) string {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1]
}
