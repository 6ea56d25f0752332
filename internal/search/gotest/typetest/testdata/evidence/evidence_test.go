package evidence

import (
	"os"
	"testing"
)

func TestDesk(t *testing.T) {
	tickets := make(chan Ticket)
	go func() { tickets <- Ticket{7} }()
	desk := NewDesk(audit(os.Args[0]), nil)
	ticket := <-tickets
	desk.Approve(ticket)
	defer desk.Close()
	desk.Close()
}

func audit(string) Audit { return nil }
