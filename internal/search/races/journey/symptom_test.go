package journey

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
)

// A Symptom is what a client sees in a concurrent run but in no serial order: the statuses, or two equal bodies. It is
// zero if the responses show nothing of that kind.
func TestASymptomOccursInNoSerialOrder(t *testing.T) {
	type responses = []equivalence.Response
	one, two := equivalence.Response{Status: 200, Text: "1"}, equivalence.Response{Status: 200, Text: "2"}
	of := func(run responses, serial ...responses) Symptom {
		return SymptomOf(run, equivalence.Verdict{Finding: equivalence.NoSerialOrder, SerialResponses: serial})
	}
	assert.Equal(t, Symptom{Statuses: []int{200, 200}}, of(responses{one, two}, responses{one, {Status: 409}}))
	assert.Equal(t, Symptom{[]int{200, 200}, true}, of(responses{one, one}, responses{one, two}))
	assert.Zero(t, of(responses{one, one}, responses{one, two}, responses{two, two}))
	assert.Zero(t, of(responses{one, {Status: 409}}, responses{one, two}), "optimistic locking has these statuses")
	assert.Zero(t, of(responses{two, one}, responses{one, two}))
}
