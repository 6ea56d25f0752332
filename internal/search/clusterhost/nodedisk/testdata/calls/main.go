// Command calls makes system calls on files, and prints what came of them. Its first argument says which.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func main() {
	switch os.Args[1] {
	case "escape":
		escape(os.Args[2])
	case "store":
		ways[os.Args[2]]()
	case "describe":
		describe()
	case "full":
		full()
	case "machine":
		machine()
	case "hello":
		fmt.Println("hello")
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T         { check(err); return v }
func errorOf[T any](_ T, err error) error  { return err }
func open(name string, flags int) *os.File { return must(os.OpenFile(name, flags, 0o644)) }
func data(size int) []byte                 { return bytes.Repeat([]byte("x"), size) }
func fd(f *os.File) int                    { return int(f.Fd()) }

// result returns "ok" or the name of an error.
func result(err error) string {
	var errno syscall.Errno
	switch {
	case err == nil:
		return "ok"
	case errors.As(err, &errno):
		return unix.ErrnoName(errno)
	}
	return err.Error()
}
