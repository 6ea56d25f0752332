// Package interrupt finds out which files a program leaves behind when it is killed, at every moment and not only at
// random moments.
//
// States runs the program once, stops it after every system call, and copies the folder that it writes whenever that
// folder has changed. A check of each copy, as the next program would find it, replaces thousands of runs that are
// killed at some time. The copies do not show what remains after a power failure, which may also lose writes that were
// not synced.
//
//simvet:outside it runs and traces programs
package interrupt

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
)

// onlyThread limits a wait to the children of the calling thread.
const onlyThread = 0x20000000

// States runs a command until it ends by itself, and returns a copy of folder for each state that the command has left
// it in, from the initial state to the final state. The copies are made in the folder to. It returns an error if the
// command fails.
func States(command *exec.Cmd, folder, to string) (copies []string, err error) {
	runtime.LockOSThread() // only the thread that starts a process may trace it
	defer runtime.UnlockOSThread()
	r := &recorder{folder: folder, to: to}
	if err := r.record(); err != nil {
		return nil, err
	}
	if command.SysProcAttr == nil {
		command.SysProcAttr = &syscall.SysProcAttr{}
	}
	command.SysProcAttr.Ptrace = true
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("interrupt: %w", err)
	}
	return r.copies, r.trace(command.Process.Pid)
}

// trace continues the process, and each of its threads, from one system call to the next.
func (r *recorder) trace(process int) error {
	var status syscall.WaitStatus
	if _, err := syscall.Wait4(process, &status, 0, nil); err != nil {
		return fmt.Errorf("interrupt: %w", err)
	}
	if err := syscall.PtraceSetOptions(process, syscall.PTRACE_O_TRACECLONE|syscall.PTRACE_O_TRACESYSGOOD); err != nil {
		return fmt.Errorf("interrupt: trace: %w", err)
	}
	for thread := process; ; {
		signal := 0
		if stopped := status.StopSignal(); status.Stopped() && stopped&^0x80 != syscall.SIGTRAP &&
			stopped != syscall.SIGSTOP {
			signal = int(stopped) // Tracing has not caused this signal, so pass it on.
		}
		if err := syscall.PtraceSyscall(thread, signal); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("interrupt: continue: %w", err)
		}
		var err error
		if thread, err = syscall.Wait4(-1, &status, syscall.WALL|onlyThread, nil); err != nil {
			return fmt.Errorf("interrupt: wait: %w", err)
		}
		if err := r.record(); err != nil {
			return err
		}
		if thread == process && (status.Exited() || status.Signaled()) {
			if status.ExitStatus() != 0 {
				return fmt.Errorf("interrupt: the program ended with %d", status.ExitStatus())
			}
			return nil
		}
	}
}

// recorder copies a folder whenever it has changed.
type recorder struct {
	folder, to string
	last       uint64 // hash of the last copy
	copies     []string
}

func (r *recorder) record() error {
	files, hash := map[string][]byte{}, fnv.New64a()
	err := filepath.WalkDir(r.folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil // another thread has just removed it
		}
		name, _ := filepath.Rel(r.folder, path) // cannot fail below the folder
		fmt.Fprintf(hash, "%s %d ", name, len(text))
		_, _ = hash.Write(text)
		files[name] = text
		return err
	})
	if err != nil || len(r.copies) > 0 && hash.Sum64() == r.last {
		return err
	}
	r.last = hash.Sum64()
	copied := filepath.Join(r.to, strconv.Itoa(len(r.copies)))
	r.copies = append(r.copies, copied)
	if err := os.MkdirAll(copied, 0o700); err != nil {
		return err
	}
	for name, text := range files {
		path := filepath.Join(copied, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			return err
		}
	}
	return nil
}
