package linear

import (
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Asked returns the input of an operation as text.
//
// Deprecated: Use InputText.
func Asked(op trace.Operation) string { return InputText(op) }

// Told returns the text of Describe.
//
// Deprecated: Use Describe.
func (c *Contradiction) Told(j explore.Judged) string { return c.Describe(j) }
