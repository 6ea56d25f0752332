package guest

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// This file is the name server of a guest. It responds at port 53 of each loopback address, unless the program has
// bound that port itself. trap/names.c leads resolvers to it.

const (
	dnsPort = 53
	nameTTL = 600 // s, as in Docker
)

// resolution is the result of a DNS query. The zero value is an immediate, successful response without records.
type resolution struct {
	records []dnsmessage.ResourceBody
	code    dnsmessage.RCode
	delay   time.Duration
}

func resolvedTo(record dnsmessage.ResourceBody) resolution {
	return resolution{records: []dnsmessage.ResourceBody{record}}
}

// serveQuery responds to a DNS query that the guest has sent from the socket k. It ignores any other datagram. s is the
// guest's network stack, and s.m is the running guest.
func (s *stack) serveQuery(k *socket, client, server endpoint, query []byte) {
	var parser dnsmessage.Parser
	head, err := parser.Start(query)
	if err != nil || head.Response {
		return
	}
	response := dnsmessage.Message{Header: dnsmessage.Header{
		ID: head.ID, Response: true, OpCode: head.OpCode, Authoritative: true,
		RecursionDesired: head.RecursionDesired, RecursionAvailable: true, RCode: dnsmessage.RCodeFormatError,
	}}
	var found resolution
	if q, err := parser.Question(); err == nil {
		found = s.resolve(strings.ToLower(strings.TrimSuffix(q.Name.String(), ".")), q.Type)
		response.Questions, response.RCode = []dnsmessage.Question{q}, found.code
		for _, record := range found.records {
			about := dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET, TTL: nameTTL}
			response.Answers = append(response.Answers, dnsmessage.Resource{Header: about, Body: record})
		}
	}
	switch packed, err := response.Pack(); {
	case err != nil: // The name cannot be encoded.
	case found.delay > 0 && server.addr().Is4():
		s.m.send(Event{
			Kind: shm.FrameDatagram, Address: numberOf(server.addr()), From: server.Port, Port: client.Port,
			Data: packed, ReturnsAfter: found.delay,
		})
	default:
		s.addDatagram(k, server, client, packed)
	}
}

func (s *stack) resolve(name string, kind dnsmessage.Type) resolution {
	var address netip.Addr
	switch {
	case strings.HasSuffix(name, ".arpa"):
		return s.resolveAddress(name, kind)
	case name == "localhost" && kind == dnsmessage.TypeAAAA:
		return resolvedTo(&dnsmessage.AAAAResource{AAAA: netip.IPv6Loopback().As16()})
	case name == "localhost", name == "":
		address = loopback4
	case strings.EqualFold(name, s.m.config.Name) && s.m.config.Address != 0:
		address = s.address
	case shm.IsNodeName(name) && s.m.config.NameOf != nil:
		return resolveNode(s.m.config.Names, name, kind)
	// The resolver retries a failed name with the search domain "invalid". Do not report that look-up as refused: the
	// resolver has already asked for the name without the suffix.
	case strings.HasSuffix(name, ".invalid"):
		return resolution{code: dnsmessage.RCodeNameError}
	default:
		s.refuse("look-up of " + name)
		return resolution{code: dnsmessage.RCodeNameError}
	}
	if kind != dnsmessage.TypeA || name == "" {
		return resolution{}
	}
	return resolvedTo(&dnsmessage.AResource{A: address.As4()})
}

func resolveNode(names *shm.Names, name string, kind dnsmessage.Type) resolution {
	found := resolution{delay: time.Duration(names.Delay)}
	addresses, count := names.Resolve(name)
	if names.Fails {
		found.code = dnsmessage.RCodeServerFailure
	} else if kind == dnsmessage.TypeA {
		for _, address := range addresses[:count] {
			found.records = append(found.records, &dnsmessage.AResource{A: addrOf(uint32(address)).As4()})
		}
	}
	return found
}

// resolveAddress serves a reverse look-up. A failure is not reported as an attempt to leave the cluster, because
// servers make these look-ups only to log their clients.
func (s *stack) resolveAddress(name string, kind dnsmessage.Type) resolution {
	parts := strings.Split(strings.TrimSuffix(name, ".in-addr.arpa"), ".")
	slices.Reverse(parts)
	address, _ := netip.ParseAddr(strings.Join(parts, ".")) // An invalid address matches no case below.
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
		return resolution{code: dnsmessage.RCodeNameError}
	case kind != dnsmessage.TypePTR:
		return resolution{}
	}
	return resolvedTo(&dnsmessage.PTRResource{PTR: target})
}
