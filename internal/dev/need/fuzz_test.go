package need

import (
	"slices"
	"testing"
)

func TestMutationsAreVariedAndDeterministic(t *testing.T) {
	const text = "GET /index.html HTTP/1.1"
	seed := []byte(text)
	inputs := Mutations(1000, seed, nil)
	if !slices.EqualFunc(inputs, Mutations(1000, seed, nil), slices.Equal) {
		t.Error("a second call returns other inputs")
	}
	if string(seed) != text {
		t.Errorf("the seed has become %q", seed)
	}
	distinct := map[string]bool{}
	for _, input := range inputs {
		distinct[string(input)] = true
	}
	if len(distinct) < 500 {
		t.Errorf("%d of 1000 inputs are distinct, want at least 500", len(distinct))
	}
}
