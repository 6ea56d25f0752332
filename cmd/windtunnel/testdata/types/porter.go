package shop

import (
	"os/exec"
	"sync"
	"syscall"
)

// Porter is correct, and starts programs.
type Porter struct{ mu sync.Mutex }

func (p *Porter) Call()  { p.mu.Lock(); defer p.mu.Unlock(); _ = exec.Command("/bin/true").Run() }
func (p *Porter) Leave() { p.mu.Lock(); defer p.mu.Unlock(); _ = syscall.Exec("/bin/false", nil, nil) }

// Drawer has a method that always panics.
type Drawer struct {
	mu    sync.Mutex
	coins map[int]int
}

func (d *Drawer) Put()     { d.mu.Lock(); defer d.mu.Unlock(); d.coins[1]++ }
func (d *Drawer) Len() int { d.mu.Lock(); defer d.mu.Unlock(); return len(d.coins) }
