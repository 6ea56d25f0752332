package receipts

import (
	"testing"
	"time"
)

func TestReceipt(t *testing.T) {
	receipts := make(chan string, 1)
	go func() { receipts <- "paid" }()
	select {
	case <-receipts:
	case <-time.After(30 * time.Millisecond):
		t.Fatal("no receipt after 30ms")
	}
}
