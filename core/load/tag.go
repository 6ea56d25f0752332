package load

import "github.com/windtunnel/windtunnel/core/wire"

// Tag is a label of a workflow or a step, by which reports and metrics can be grouped.
type Tag struct{ Name, Value string }

// Fields implements wire.Message.
func (t *Tag) Fields(c *wire.Coder) {
	c.String(1, &t.Name)
	c.String(2, &t.Value)
}
