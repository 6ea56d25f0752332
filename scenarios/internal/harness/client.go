package harness

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
)

// NewClient creates a client on the node of env, and runs it in a task. first is the number of the gate that the client
// calls first.
func (c *Cluster) NewClient(env core.Env, name string, first int) (*client.Client, error) {
	config := client.DefaultConfig()
	config.Listen, config.Gate = c.Host.Address(name), c.gateAddresses(first)
	c.Client(&config) // lets the scenario adjust the configuration
	c.issueCertificate(name, "client")
	made, err := client.New(env, config)
	if err != nil {
		return nil, err
	}
	c.recordRole(name, made)
	c.Audit.RecordClient(made, name, &config)
	env.Go("client", func() {
		if err := made.Run(); err != nil {
			env.Log().Error("client ended", "error", err)
		}
	})
	return made, nil
}
