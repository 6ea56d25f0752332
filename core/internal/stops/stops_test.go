package stops

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// An Order is a client's request to cancel a job. A client that exceeds its limit of orders loses its own oldest
// orders, not the orders of other clients.
func TestAClientDisplacesOnlyItsOwnOrders(t *testing.T) {
	ann := Order{Job: "j", By: Owner{Client: "ann"}}
	first, _ := (*List)(nil).With(ann, ann)
	l, dropped := first, uint64(0)
	for i := range maxOfClient + 3 {
		next, n := l.With(Order{Job: fmt.Sprint(i), By: Owner{Client: "bob"}})
		l, dropped = next, dropped+n
	}
	require.EqualValues(t, 3, dropped)
	require.True(t, l.Stops("j", &Owner{Client: "ann"}))
	require.False(t, l.Stops("2", &Owner{Client: "bob"}))
	require.True(t, l.Stops("3", &Owner{Client: "bob"}))
	require.Equal(t, []Order{ann}, first.All(), "a list never changes")
	require.Nil(t, first.Without(func(Order) bool { return true }))
}

// An order is Permitted if a gate has found that its client may cancel the job. AppliesTo(nil) asks whether the order
// applies to a job whose owner is not known.
func TestAJobWithoutAKnownOwnerNeedsAPermittedOrder(t *testing.T) {
	require.False(t, Order{By: Owner{Client: "ann"}}.AppliesTo(nil))
	require.True(t, Order{Permitted: true}.AppliesTo(nil))
}
