package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// confirm reports whether a failure that the search has found in a store also shows in an ordinary build of the store's
// program. It runs the program on a copy of the disk that the power cut has left. For a panic, it runs the program with
// a failing sync instead.
func (s settings) confirm(ctx context.Context, of subject, noSync bool, f failure) (bool, error) {
	if f.EndedNode == "" && f.Store == nil {
		return false, nil
	}
	program := filepath.Join(s.folder, of.name)
	// clusters is the folder of the module with the stores.
	if _, err := goCommand(ctx, clusters, "build", "-o", program, "./stores/"+of.name); err != nil {
		return false, err
	}
	if f.EndedNode != "" { // the store's process has crashed
		return s.confirmPanic(ctx, program, noSync)
	}
	disk, err := os.MkdirTemp(s.folder, "disk")
	if err == nil && f.Disks != "" { // without a kept disk, the store has failed without a power cut
		err = os.CopyFS(disk, os.DirFS(filepath.Join(clusters, "stores", f.Disks, "store")))
	}
	if err != nil {
		return false, err
	}
	how := check(*f.Store, func(args ...string) (string, bool) {
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		command := exec.CommandContext(limited, program, append([]string{fmt.Sprint("-nosync=", noSync)}, args...)...)
		command.Dir = disk
		out, err := command.CombinedOutput()
		return string(out), err == nil
	})
	fmt.Printf("    with an ordinary build, the store %s\n", how)
	return how == f.Store.Verdict, nil
}

// maxFailedSync is how many of a program's first syncs confirmPanic makes fail, one in each run.
const maxFailedSync = 10

// confirmPanic reports whether a program panics on an empty disk when strace makes one of its first syncs fail.
func (s settings) confirmPanic(ctx context.Context, program string, noSync bool) (bool, error) {
	strace, err := exec.LookPath("strace")
	if err != nil {
		return false, fmt.Errorf("confirm a panic: %w", err)
	}
	for number := 1; number <= maxFailedSync; number++ {
		for _, call := range []string{"fsync", "fdatasync"} {
			command := exec.CommandContext(ctx, strace, "-f", "-o", os.DevNull, "-e", "trace="+call,
				"-e", fmt.Sprintf("inject=%s:error=EIO:when=%d", call, number),
				program, fmt.Sprint("-nosync=", noSync), "write", "0")
			if command.Dir, err = os.MkdirTemp(s.folder, "disk"); err != nil {
				return false, err
			}
			out, _ := command.CombinedOutput() // the program may also fail without a panic
			if strings.HasPrefix(string(out), "panic: ") || strings.Contains(string(out), "\npanic: ") {
				fmt.Printf("    an ordinary build panics when %s number %d fails\n", call, number)
				return true, nil
			}
		}
	}
	return false, nil
}

var (
	present = regexp.MustCompile(`(?m)^has (\d+)$`)
	stored  = regexp.MustCompile(`(?m)^stored (\d+)$`)
)

// check does what cluster.Store does after a power cut, and returns how the store fails. call runs the program and
// reports whether its exit code is 0.
func check(found control.StoreFailure, call func(args ...string) (output string, ok bool)) control.StoreVerdict {
	var must []int // the records that the store must have
	if found.AfterPowerCut {
		must = found.Lost
	}
	for round := range 3 {
		if round > 0 {
			next := 0
			for _, n := range must {
				next = max(next, n+1)
			}
			out, ok := call("write", strconv.Itoa(next))
			if !ok {
				return control.StoreIsBroken
			}
			must = append(must, numbers(stored, out)...)
		}
		out, ok := call("read")
		if !ok {
			return control.StoreIsBroken
		}
		for _, n := range must {
			if !strings.Contains(out, fmt.Sprintf("has %d\n", n)) {
				return control.StoreLosesData
			}
		}
		must = numbers(present, out)
	}
	return "works"
}

func numbers(pattern *regexp.Regexp, text string) (found []int) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		if n, err := strconv.Atoi(match[1]); err == nil {
			found = append(found, n)
		}
	}
	return found
}
