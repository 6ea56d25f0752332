package console

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// timeout(1) signals its child and then the child's process group: these two signals are one interrupt. A user who
// presses Ctrl-C again causes a second interrupt.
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
		send(interruptWindow-1, syscall.SIGTERM)
		require.Zero(t, second)
		send(1, os.Interrupt)
		require.Equal(t, 1, second)
		require.Equal(t, 1, first)
	})
}
