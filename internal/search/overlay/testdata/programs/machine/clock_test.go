package machine

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"example.com/programs/machine/lister"
)

func TestReadsNoClock(t *testing.T) {
	t.Run("", func(*testing.T) { time.Sleep(time.Millisecond) })
}

// All wall clocks agree, and files from before the run precede it.
func TestWallClocks(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	os.WriteFile(name, []byte{1}, 0o600)
	written, _ := os.Stat(name)
	existing, _ := os.Stat("go.mod")
	var call syscall.Timeval
	syscall.Gettimeofday(&call)
	now := time.Now()
	observe(now.UTC().Format(time.DateTime), written.ModTime().Unix() == now.Unix(), call.Sec == now.Unix(),
		existing.ModTime().Before(written.ModTime()))
}

var allocated = new([100]byte) // allocated after package lister is initialised

func TestAfterListing(*testing.T) {
	observe(time.Now().UnixNano(), lister.Ticks.Load(), drawn, &allocated[0])
}

var drawn = rand.Uint64()

func TestMonotonicReading(*testing.T) {
	now := time.Now()
	time.Sleep(time.Hour)
	observe(now != now.Round(0), time.Since(now).Round(time.Second))
}

// A delay in Reset lets time pass after the timer's new moment has been computed.
func TestResetsTimerToNow(*testing.T) {
	fired := make(chan bool, 1)
	time.AfterFunc(time.Hour, func() { fired <- true }).Reset(0)
	<-fired
}
