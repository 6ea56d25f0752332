// Command sequences runs generated sequences of calls, and prints what came of each call:
//
//	sequences files|sockets natively|simulated FILE
//	sequences kept
//
// Its root and its network are private: those of a node, or a new folder and a network namespace.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

type sequence struct {
	Number   int
	SyncsAll bool // it may call sync(2), which hides what earlier sequences have not synced
	Calls    []call
}

// call has the raw material of a step: Kind selects the step, which takes its arguments from the rest.
type call struct {
	Kind    int
	Paths   [2]string
	Numbers []int
	shown   []string
}

// step is a kind of call. It returns its results, the last of which is "ok" or an error.
type step struct {
	name   string
	weight int
	run    func(*call) string
}

// skipped is the result of a step that lacks a file or a socket to work on.
const skipped = "skipped"

var (
	out      = bufio.NewWriter(os.Stdout)
	natively bool
)

func main() {
	defer out.Flush()
	if os.Args[1] == "kept" {
		walk("/kept", func(fact string, _ bool) { fmt.Fprintln(out, fact) })
		return
	}
	var all []sequence
	check(json.Unmarshal(must(os.ReadFile(os.Args[3])), &all))
	natively = os.Args[2] == "natively"
	steps, begin, end := fileSteps, beginFiles, endFiles
	if os.Args[1] == "sockets" {
		steps, begin, end = socketSteps, beginSockets, endSockets
		prepareNetwork()
	} else if natively {
		check(unix.Chroot("."))
	}
	var weighted []step
	for _, s := range steps {
		fmt.Fprintln(out, s.name)
		for range s.weight {
			weighted = append(weighted, s)
		}
	}
	for _, s := range all {
		fmt.Fprintln(out, "--")
		begin(s)
		for _, c := range s.Calls {
			next := weighted[c.Kind%len(weighted)]
			if results := next.run(&c); results != skipped {
				fmt.Fprintf(out, "%s(%s): %s\n", next.name, strings.Join(c.shown, ", "), results)
			}
		}
		end(s)
	}
}

// index takes the next argument: a number below n.
func (c *call) index(n int) int {
	i := c.Numbers[0] % n
	c.Numbers = c.Numbers[1:]
	return i
}

// one takes the next argument, which is one of some values.
func one[T any](c *call, values ...T) T {
	v := values[c.index(len(values))]
	c.show(v)
	return v
}

func (c *call) show(argument any) { c.shown = append(c.shown, fmt.Sprint(argument)) }

var written byte

// data returns bytes that differ from those before.
func data(size int) []byte {
	written++
	b := make([]byte, size)
	for i := range b {
		b[i] = written + byte(i%7)
	}
	return b
}

func digest(b []byte) string { return fmt.Sprintf("%d/%x", len(b), crc32.ChecksumIEEE(b)) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T { check(err); return v }

// result returns "ok" or the name of an error.
func result(err error) string {
	var errno syscall.Errno
	var address *net.AddrError
	switch {
	case err == nil:
		return "ok"
	case errors.As(err, &errno):
		return unix.ErrnoName(errno)
	case errors.As(err, &address):
		return address.Err
	case errors.Is(err, io.EOF):
		return "EOF"
	case errors.Unwrap(err) != nil:
		return result(errors.Unwrap(err))
	}
	return err.Error()
}

// results is result for a call that also has a value.
func results[T any](v T, err error) string {
	if err != nil {
		return result(err)
	}
	return fmt.Sprint(v, " ok")
}
