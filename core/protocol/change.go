package protocol

import (
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Change asks a gate to change the load of a running job. A client that may cancel the job may also change it.
type Change struct {
	Job string
	Key uint64 // idempotency key, chosen by the client; not 0
	// Workflow names the workflow to change; workflows that share its rate change, too. Empty: all running workflows.
	Workflow string
	Action   load.Action
	Rate     load.Rate // with load.SetRate: the total for all datacenters and all workflows that share the rate
}

// Fields implements wire.Message.
func (m *Change) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Key)
	c.String(3, &m.Workflow)
	wire.Enum(c, 4, &m.Action)
	wire.Nested(c, 5, &m.Rate)
}

// Changed is the response to a Change. The change is stored, and takes effect one heartbeat interval of the gate later.
type Changed struct {
	Workflows []WorkflowChange
}

// Fields implements wire.Message.
func (m *Changed) Fields(c *wire.Coder) { wire.List(c, 1, &m.Workflows) }

// WorkflowChange is a change of one workflow's plan.
type WorkflowChange struct {
	Workflow string
	Change   load.Change
	Key      uint64 // the Key of the Change request
}

// Fields implements wire.Message.
func (m *WorkflowChange) Fields(c *wire.Coder) {
	c.String(1, &m.Workflow)
	wire.Nested(c, 2, &m.Change)
	c.Uint64(3, &m.Key)
}

// ChangesOf returns the changes that are about a workflow.
func ChangesOf(all []WorkflowChange, workflow string) (changes []load.Change) {
	for _, c := range all {
		if c.Workflow == workflow {
			changes = append(changes, c.Change)
		}
	}
	return changes
}
