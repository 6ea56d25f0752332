package main

import (
	"bytes"
	"io"
	"os"
	"runtime"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/exitcode"
)

// panicking is a writer that panics, like a bug anywhere in a command.
type panicking struct{ io.Writer }

func (panicking) Write([]byte) (int, error) { panic("a mistake") }

func TestAPanicPrintsItsStackAndHasAnExitCodeOfItsOwn(t *testing.T) {
	var problems bytes.Buffer
	c := &console{ctx: t.Context(), stopNow: t.Context(), out: panicking{}, err: &problems}
	require.Equal(t, exitcode.Crashed, execute(c, []string{"scenarios"}))
	require.Contains(t, problems.String(), "internal error: a mistake")
	require.Contains(t, problems.String(), "main_test.go", "the stack begins where it panicked")
	require.Equal(t, exitcode.Crashed, codeOf(func() int {
		runtime.Goexit()
		return exitcode.Held
	}), "a command that was ended by the death of its node")
}

func TestHelpAndVersionAreNoFailures(t *testing.T) {
	for _, args := range [][]string{{"--help"}, {"run", "--help"}, {"--version"}, {"version"}} {
		var out bytes.Buffer
		c := &console{ctx: t.Context(), stopNow: t.Context(), out: &out, err: &out}
		require.Equal(t, exitcode.Held, execute(c, args), args)
		require.Contains(t, out.String(), "windtunnel")
	}
}

// timeout(1) signals its child and then the child's group: that is one interrupt. A user who presses Ctrl-C again
// causes a second one.
func TestSignalsAtOnceAreOneInterrupt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		signals := make(chan os.Signal, 8)
		first, second := 0, 0
		go countInterrupts(signals, func() { first++ }, func() { second++ })
		send := func(after time.Duration, s os.Signal) {
			time.Sleep(after)
			signals <- s
			synctest.Wait()
		}
		send(0, syscall.SIGTERM)
		require.Equal(t, 1, first)
		send(0, syscall.SIGTERM)
		send(sameInterrupt-1, syscall.SIGTERM)
		require.Zero(t, second)
		send(1, os.Interrupt)
		require.Equal(t, 1, second)
		require.Equal(t, 1, first)
	})
}
