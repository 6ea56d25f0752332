package results

import "fmt"

// Change is a change of the load while it ran.
type Change struct {
	Workflows []string `json:"workflows"`
	AtMS      float64  `json:"at_ms" jsonschema:"when it took effect, since the load of these workflows began"`
	Action    string   `json:"action" jsonschema:"rate, pause or resume"`
	Rate      string   `json:"rate,omitempty" jsonschema:"of these workflows together, such as 200/s"`
}

// String describes the change without its workflows: "200/s from 12.3s".
func (c Change) String() string {
	what := c.Rate + " from"
	if c.Rate == "" {
		what = c.Action + "d at"
	}
	return fmt.Sprintf("%s %.1fs", what, c.AtMS/1000)
}
