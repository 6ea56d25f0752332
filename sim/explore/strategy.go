package explore

import (
	"fmt"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Strategy is a named way to make a run's choices from a seed.
type Strategy struct {
	Name string
	New  func(seed uint64) choice.Chooser
}

// Random draws each choice independently, from the seed.
var Random = Strategy{Name: "random", New: func(seed uint64) choice.Chooser { return choice.NewSeeded(seed) }}

// StrategyNamed returns the strategy with that name. Only Random can be selected by its name.
func StrategyNamed(name string) (Strategy, error) {
	if name != Random.Name {
		return Strategy{}, fmt.Errorf("unknown strategy %q; the only one is random, which is the default", name)
	}
	return Random, nil
}
