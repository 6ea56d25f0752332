package reach

import (
	"net"
	"testing"
)

func TestSession(t *testing.T) {
	windows := map[string]float64{"small": 0.5}
	for name := range windows {
		client, _ := net.Pipe()
		s := NewSession(client, windows[name])
		s.Start()
		go s.KeepAlive()
	}
}

func TestMeter(t *testing.T) {
	m := NewMeter(func(done chan bool) int { <-done; return 1 })
	m.Age()
}

type broken struct{}

func (broken) Allows() bool { panic("broken") }

func TestBus(t *testing.T) {
	b := &Bus{}
	b.Send(broken{})
}
