package bank

import "testing"

func TestWithdraw(t *testing.T) {
	a := Account{Balance: 3}
	a.Withdraw(2)
	a.Withdraw(2)
	if a.Balance != 1 {
		t.Fatal(a.Balance)
	}
}

func TestOpen(*testing.T) {
	done := make(chan int)
	go func() { done <- Open().Balance }() // A panic here ends the process without naming a test.
	<-done
}
