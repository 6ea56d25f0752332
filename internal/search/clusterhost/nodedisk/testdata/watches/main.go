// Command watches has three modes. "events" changes files below the working folder, and prints the events of inotify.
// "times" says whether these files have the time of the program. "mapped" syncs a mapped file while a goroutine writes.
package main

import (
	"fmt"
	"os"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

func main() {
	switch os.Args[1] {
	case "events":
		printEvents()
	case "times":
		printTimes()
	case "mapped":
		syncMapped()
	}
}

func printEvents() {
	check(os.MkdirAll("watched/sub", 0o755))
	fd := must(unix.InotifyInit1(unix.IN_NONBLOCK))
	must(unix.InotifyAddWatch(fd, "watched", unix.IN_ALL_EVENTS))
	check(os.WriteFile("watched/a", []byte("1"), 0o644))
	check(os.Truncate("watched/a", 5))
	check(os.Chmod("watched/a", 0o600))
	check(os.Rename("watched/a", "watched/b"))
	check(os.Mkdir("watched/sub/below", 0o755))
	check(os.Symlink("b", "watched/link"))
	check(os.Remove("watched/link"))
	buffer := make([]byte, 4096)
	for events := buffer[:must(unix.Read(fd, buffer))]; len(events) > 0; {
		e := (*unix.InotifyEvent)(unsafe.Pointer(&events[0]))
		end := unix.SizeofInotifyEvent + e.Len
		fmt.Printf("%#x %s\n", e.Mask, strings.TrimRight(string(events[unix.SizeofInotifyEvent:end]), "\x00"))
		events = events[end:]
	}
	fmt.Println("--")
	printTimes()
}

func printTimes() {
	for _, name := range []string{"watched", "watched/b", "watched/sub"} {
		fmt.Println(name, "is recent:", time.Since(must(os.Stat(name)).ModTime()).Abs() < time.Minute)
	}
}

func syncMapped() {
	check(os.WriteFile("mapped", []byte("old"), 0o644))
	f := must(os.OpenFile("mapped", os.O_RDWR, 0))
	check(f.Sync())
	memory := must(unix.Mmap(int(f.Fd()), 0, 3, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED))
	copy(memory, "new")
	time.AfterFunc(time.Microsecond, func() { fmt.Println("meanwhile") })
	check(unix.Msync(memory, unix.MS_SYNC))
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T { check(err); return v }
