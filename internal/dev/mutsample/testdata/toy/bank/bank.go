// Package bank has mutants of every outcome.
package bank

// Account has a balance, and counts what it refuses.
type Account struct{ Balance, Refused, Withdrawals int }

// Withdraw takes an amount if the balance covers it.
func (a *Account) Withdraw(amount int) {
	a.Withdrawals++
	if amount > a.Balance {
		a.Refused++
		return
	}
	a.Balance -= amount
}

// Open returns an empty account.
func Open() (a *Account) {
	a = &Account{}
	return a
}

// Close is called by no test.
func (a *Account) Close() { a.Balance = 0 }
