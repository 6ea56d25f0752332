package sleeps

import (
	"math/rand/v2"
	"sync"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

func TestVirtual(t *testing.T) {
	began := time.Now()
	var sleepers sync.WaitGroup
	sleepers.Go(sleepWithMutex)
	sleepers.Go(func() { time.Sleep(nap - time.Second); sleepWithMutex() })
	sleepers.Wait()
	// That is how C code sleeps that was translated to Go.
	syscall.Syscall6(syscall.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&syscall.Timespec{Nsec: 5e6})), 0, 0, 0, 0, 0)
	spin(10 * time.Millisecond)
	if d := time.Since(began) - 2*nap; d < 13*time.Millisecond || d > time.Second {
		t.Errorf("it has taken %v more than two naps", d)
	}
	if d := time.Since(now()); d.Abs() > time.Second {
		t.Errorf("the clocks differ by %v", d)
	}
}

func TestReal(t *testing.T) {
	began := now()
	await(2 * time.Millisecond)
	if now().Sub(began) < 2*time.Millisecond || rand.N(4) == 0 {
		t.Error("it fails after a real wait")
	}
}
