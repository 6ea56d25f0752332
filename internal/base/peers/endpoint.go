package peers

import "github.com/windtunnel/windtunnel/core"

// Placer is a core.Endpoint whose address may also exist on other machines.
type Placer interface {
	// Place returns the ID of the endpoint's Place.
	Place() string
}

// Redialer is a core.Endpoint for which one address may lead to several nodes, by DNS or a load balancer.
type Redialer interface {
	// Redial closes the connection to an address, so that the next Send may reach another node.
	Redial(to core.Address)
}
