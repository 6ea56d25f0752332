package guest

import (
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// This file is the name server of a guest. It responds at once on each loopback address, unless the program has that
// port itself. trap/names.c leads resolvers to it.

const (
	namePort = 53
	nameTTL  = 600 // s, as in Docker; the address of a name never changes
)

// respondToQuery returns nil for a datagram that is no query.
func (s *stack) respondToQuery(query []byte) []byte {
	var parser dnsmessage.Parser
	head, err := parser.Start(query)
	if err != nil || head.Response {
		return nil
	}
	response := dnsmessage.Message{Header: dnsmessage.Header{
		ID: head.ID, Response: true, OpCode: head.OpCode, Authoritative: true,
		RecursionDesired: head.RecursionDesired, RecursionAvailable: true, RCode: dnsmessage.RCodeFormatError,
	}}
	if q, err := parser.Question(); err == nil {
		var record dnsmessage.ResourceBody
		record, response.RCode = s.resolve(strings.ToLower(strings.TrimSuffix(q.Name.String(), ".")), q.Type)
		response.Questions = []dnsmessage.Question{q}
		if record != nil {
			about := dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET, TTL: nameTTL}
			response.Answers = []dnsmessage.Resource{{Header: about, Body: record}}
		}
	}
	packed, _ := response.Pack() // nil for a name that cannot be encoded
	return packed
}

// resolve returns the record of a type, or nil, and a code that says whether the name exists.
func (s *stack) resolve(name string, kind dnsmessage.Type) (dnsmessage.ResourceBody, dnsmessage.RCode) {
	if strings.HasSuffix(name, ".arpa") {
		return s.resolveAddress(name, kind)
	}
	var address netip.Addr
	switch {
	case name == "localhost" && kind == dnsmessage.TypeAAAA:
		return &dnsmessage.AAAAResource{AAAA: netip.IPv6Loopback().As16()}, dnsmessage.RCodeSuccess
	case name == "localhost", name == "":
		address = loopback4
	case strings.EqualFold(name, s.m.config.Name) && s.m.config.Address != 0:
		address = s.address
	case shm.IsNodeName(name) && s.m.config.NameOf != nil:
		address = addrOf(uint32(shm.AddressOf(name)))
	case strings.HasSuffix(name, ".invalid"): // The resolver has asked for the name itself before.
		return nil, dnsmessage.RCodeNameError
	default:
		s.refuse("look-up of " + name)
		return nil, dnsmessage.RCodeNameError
	}
	if kind != dnsmessage.TypeA || name == "" {
		return nil, dnsmessage.RCodeSuccess
	}
	return &dnsmessage.AResource{A: address.As4()}, dnsmessage.RCodeSuccess
}

// resolveAddress is for a reverse look-up. One that fails is no refusal: servers make them to log their clients.
func (s *stack) resolveAddress(name string, kind dnsmessage.Type) (dnsmessage.ResourceBody, dnsmessage.RCode) {
	parts := strings.Split(strings.TrimSuffix(name, ".in-addr.arpa"), ".")
	slices.Reverse(parts)
	address, _ := netip.ParseAddr(strings.Join(parts, ".")) // the zero value matches no case
	var host string
	switch {
	case address.IsLoopback():
		host = "localhost"
	case address == s.address:
		host = s.m.config.Name
	case s.isNode(address):
		host = s.m.config.NameOf(numberOf(address))
	}
	target, err := dnsmessage.NewName(host + ".")
	switch {
	case host == "" || err != nil:
		return nil, dnsmessage.RCodeNameError
	case kind != dnsmessage.TypePTR:
		return nil, dnsmessage.RCodeSuccess
	}
	return &dnsmessage.PTRResource{PTR: target}, dnsmessage.RCodeSuccess
}
