package learned

import (
	"testing"
	clock "time"
)

type sink struct{}

func (sink) Put(Job) {}

func TestInvalid(t *testing.T) {
	q, err := New(Config{})
	t.Log(q, err)
}

func TestQueue(t *testing.T) {
	done := 0
	config := Config{Sink: sink{}, Every: 5 * clock.Millisecond}
	config.OnDone = func(Job) bool { done++; return true }
	q, _ := New(config)
	defer q.Close()
	q.SetLabel("jobs")
	go q.Run()
	go q.Push(Job{Name: "mail"})
	go q.Plan("@daily")
}
