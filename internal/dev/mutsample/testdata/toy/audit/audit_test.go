package audit

import (
	"testing"

	"toy/bank"
)

func TestRefusalsAreCounted(t *testing.T) {
	var a bank.Account
	a.Withdraw(1)
	if a.Refused != 1 {
		t.Fatal(a.Refused)
	}
}
