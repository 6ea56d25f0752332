// Package digest identifies messages by a hash of their encoding.
//
// The encoding of package wire is canonical, so equal messages have equal digests in every process. The digests of
// submissions are stored in ledgers, and the digests of results decide conflicts, so the hash must stay FNV-1a in every
// version. It is not collision resistant against an attacker.
package digest

import (
	"hash/fnv"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Of returns the digest of a message.
func Of(m wire.Message) uint64 { return OfBytes(wire.Marshal(m)) }

// OfBytes returns the digest of an encoded message.
func OfBytes(encoded []byte) uint64 {
	hash := fnv.New64a()
	_, _ = hash.Write(encoded) // it never fails
	return hash.Sum64()
}
