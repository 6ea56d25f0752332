package peers

import "github.com/windtunnel/windtunnel/core"

// Placer is a core.Endpoint whose address may also exist on other machines. Only its place (see the type Place), which
// identifies the kernel and the network namespace as well as the address, tells where it listens.
type Placer interface {
	// Place returns the ID of the endpoint's Place.
	Place() string
}

// Redialer is a core.Endpoint for which one address may lead to several nodes, by DNS or a load balancer.
type Redialer interface {
	// Redial closes the connection to an address, so that the next Send may reach another node.
	Redial(to core.Address)
}

// Notary is a core.Endpoint that signs with its node's certificate. So a signed text can be relayed by nodes that are
// not trusted to leave it unchanged.
type Notary interface {
	// Sign returns the proof that this node has issued a text, or nil if the node has no certificate.
	Sign(text []byte) (proof []byte)
	// Signer returns who has signed a text. ok is false unless the signer is a node that this endpoint would dial.
	Signer(text, proof []byte) (signer core.Peer, ok bool)
}
