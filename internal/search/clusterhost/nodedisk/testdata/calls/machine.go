package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// machine prints what the program learns of its machine.
func machine() {
	age := func(name string) time.Duration { return time.Since(must(os.Lstat(name)).ModTime()).Round(time.Second) }
	time.Sleep(time.Minute)
	check(os.Mkdir("d", 0o755))
	check(os.Symlink("/"+strings.Repeat("d", 300), "d/link"))
	check(os.WriteFile("d/lock", nil, 0o644))
	time.Sleep(time.Second)
	open("d/lock", os.O_RDWR|os.O_CREATE)
	fmt.Println("ages:", age("/var/lib"), age("d"), age("d/link"), age("d/lock"))
	check(unix.Utimes("d/lock", nil))
	fmt.Println("touched:", age("d/lock"))
	fmt.Println("target:", len(must(os.Readlink("d/link"))), must(os.Lstat("d/link")).Size())

	for _, folder := range []string{"/var/run", "/var/lib", "/var/log", "/var/tmp", "/dev/shm"} {
		check(os.WriteFile(folder+"/own", nil, 0o644))
	}
	must(os.Stat("/run/own"))
	program := must(filepath.EvalSymlinks(must(os.Executable())))
	check(os.WriteFile(program+".log", nil, 0o644))
	fmt.Print("program: ", program, " ", string(must(exec.Command(program, "hello").Output())))

	var wall, monotonic, later unix.Timespec
	var day syscall.Timeval
	var other unix.Timeval
	check(unix.ClockGettime(unix.CLOCK_MONOTONIC, &monotonic))
	time.Sleep(time.Hour)
	check(unix.ClockGettime(unix.CLOCK_MONOTONIC, &later))
	check(unix.ClockGettime(unix.CLOCK_REALTIME, &wall))
	check(syscall.Gettimeofday(&day))
	check(unix.Gettimeofday(&other))
	since := func(sec, nsec int64) time.Duration { return time.Since(time.Unix(sec, nsec)).Round(time.Millisecond) }
	fmt.Println("clocks:", time.Duration(later.Nano()-monotonic.Nano()).Round(time.Second),
		since(wall.Unix()), since(day.Unix()), since(other.Unix()))
}
