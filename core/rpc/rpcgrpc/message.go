package rpcgrpc

import (
	"maps"
	"slices"

	"google.golang.org/grpc/metadata"

	"github.com/windtunnel/windtunnel/core/wire"
)

// request is a call on the wire.
type request struct {
	Metadata []string // names and values in turn, ascending by name
	Message  []byte
}

// Fields implements wire.Message.
func (m *request) Fields(c *wire.Coder) {
	c.Strings(1, &m.Metadata)
	c.Bytes(2, &m.Message)
}

// reply is the response to a request: a message or a status.
type reply struct {
	Status  []byte // google.rpc.Status; empty if the call succeeded
	Message []byte
}

// Fields implements wire.Message.
func (m *reply) Fields(c *wire.Coder) {
	c.Bytes(1, &m.Status)
	c.Bytes(2, &m.Message)
}

// sortedPairs lists metadata in an order that is the same in every run.
func sortedPairs(md metadata.MD) (pairs []string) {
	for _, name := range slices.Sorted(maps.Keys(md)) {
		for _, value := range md[name] {
			pairs = append(pairs, name, value)
		}
	}
	return pairs
}
