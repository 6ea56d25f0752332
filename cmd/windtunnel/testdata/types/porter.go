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
