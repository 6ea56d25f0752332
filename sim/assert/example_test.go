package assert_test

import (
	"fmt"

	"github.com/windtunnel/windtunnel/sim/assert"
)

func Example() {
	balance := 10
	for _, amount := range []int{7, 7} {
		if amount > balance {
			assert.Reachable("a withdrawal is refused")
			continue
		}
		balance -= amount
		assert.Always(balance >= 0, "no account is overdrawn")
		assert.Sometimes(balance == 0, "an account is emptied")
	}
	fmt.Println(balance)
	// Output: 3
}
