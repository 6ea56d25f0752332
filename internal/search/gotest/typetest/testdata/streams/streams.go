// Package streams has a type whose goroutines send on a channel of its callers, and on others.
package streams

// Feed is safe for concurrent use.
type Feed struct {
	Events       <-chan string
	events, jobs chan string
	stop         chan struct{}
}

func NewFeed() *Feed {
	events := make(chan string)
	return &Feed{Events: events, events: events, jobs: make(chan string), stop: make(chan struct{})}
}

func (f *Feed) Publish() {
	f.events <- "" // unread
	select {       // unread
	case f.events <- "":
	case <-f.stop:
	}
}

func (f *Feed) Work() {
	done := make(chan string)
	go func() {
		done <- <-f.jobs // private
	}()
	go count(make(chan int))
	select { // private
	case f.jobs <- "":
	case <-done:
	}
}

func count(to chan int) {
	to <- 1 // private
}
