package gotool

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Command returns a command that runs the go tool from PATH in a folder.
func Command(ctx context.Context, folder string, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir = folder
	return command
}

// Run runs a Command, and returns its Output without the space around it.
func Run(ctx context.Context, folder string, args ...string) (string, error) {
	out, err := Output(Command(ctx, folder, args...))
	return strings.TrimSpace(string(out)), err
}

// Output runs a command with at least one argument, and returns its standard output. The error includes what the
// command has written to standard error.
func Output(command *exec.Cmd) ([]byte, error) {
	var messages bytes.Buffer
	command.Stderr = &messages
	command.WaitDelay = 5 * time.Second // Compilers that outlive an interrupted build keep its output open.
	out, err := command.Output()
	if err == nil {
		return out, nil
	}
	if text := strings.TrimSpace(messages.String()); text != "" {
		err = errors.New(text)
	}
	return nil, fmt.Errorf("%s %s: %w", filepath.Base(command.Path), command.Args[1], err)
}

// List runs a command such as go list -json, and decodes the objects that it prints.
func List[T any](command *exec.Cmd) ([]T, error) {
	out, err := Output(command)
	if err != nil {
		return nil, err
	}
	var all []T
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var listed T
		if err := decoder.Decode(&listed); err != nil {
			return nil, fmt.Errorf("go %s: %w", command.Args[1], err)
		}
		all = append(all, listed)
	}
	return all, nil
}

// ModuleOf returns the root of the module that a path belongs to, or "".
func ModuleOf(path string) string { return FolderWith(path, "go.mod") }

// FolderWith returns the nearest folder, from a path upwards, that contains a file or folder named entry; "" if there
// is none.
func FolderWith(path, entry string) string {
	folder, err := filepath.Abs(path)
	for below := ""; err == nil && folder != below; below, folder = folder, filepath.Dir(folder) {
		if _, missing := os.Lstat(filepath.Join(folder, entry)); missing == nil {
			return folder
		}
	}
	return ""
}
