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
	coins [1]int
	next  int
}

func (d *Drawer) Put()     { d.mu.Lock(); defer d.mu.Unlock(); d.coins[d.next+1]++ }
func (d *Drawer) Len() int { d.mu.Lock(); defer d.mu.Unlock(); return d.coins[0] }
