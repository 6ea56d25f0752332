package protocol

import (
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Change asks a gate to change the load of a job that runs. Who may cancel the job may change it.
type Change struct {
	Job string
	Key uint64 // chosen by the client, not 0: a repeated request has the same one, and changes nothing
	// Workflow is the one to change, with those that share its rate. Empty: all that run.
	Workflow string
	Action   load.Action
	Rate     load.Rate // with load.SetRate: of all datacenters, and of all workflows that share it
}

// Fields implements wire.Message.
func (m *Change) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.Key)
	c.String(3, &m.Workflow)
	wire.Enum(c, 4, &m.Action)
	wire.Nested(c, 5, &m.Rate)
}

// Changed is the response. The change is stored, and takes effect a heartbeat of the gate after it was made.
type Changed struct {
	Workflows []WorkflowChange
}

// Fields implements wire.Message.
func (m *Changed) Fields(c *wire.Coder) { wire.List(c, 1, &m.Workflows) }

// WorkflowChange is a change of one workflow's plan.
type WorkflowChange struct {
	Workflow string
	Change   load.Change
	Key      uint64 // of the request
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
