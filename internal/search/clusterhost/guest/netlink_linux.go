package guest

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"
)

// This file tells a guest its network interfaces, as rtnetlink(7) does for getifaddrs. A guest sees the same interfaces
// as a node that runs a Go program; see also trap/interfaces.c.

type networkInterface struct {
	name       string
	hardware   uint16 // the ARPHRD_ type of the link
	flags, mtu uint32
	scope      uint8
	address    netip.Addr
	mac        [6]byte
}

func (s *stack) interfaces() []networkInterface {
	const up = unix.IFF_UP | unix.IFF_RUNNING | unix.IFF_LOWER_UP
	own := s.address.As4()
	return []networkInterface{
		{"lo", unix.ARPHRD_LOOPBACK, up | unix.IFF_LOOPBACK, 65536, unix.RT_SCOPE_HOST, loopback4, [6]byte{}},
		{
			"eth0", unix.ARPHRD_ETHER, up | unix.IFF_BROADCAST | unix.IFF_MULTICAST, 1500, unix.RT_SCOPE_UNIVERSE,
			s.address, [6]byte{2, 0, own[0], own[1], own[2], own[3]},
		},
	}
}

// encode returns the bytes of a fixed-size structure, in the kernel's layout.
func encode[T unix.NlMsghdr | unix.NlMsgerr | unix.IfInfomsg | unix.IfAddrmsg | unix.RtAttr | uint32](value T) []byte {
	encoded, _ := binary.Append(nil, binary.NativeEndian, value) // all these types have a fixed size
	return encoded
}

func appendAttribute(message []byte, kind uint16, value []byte) []byte {
	message = append(message, encode(unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(value)), Type: kind})...)
	return append(append(message, value...), make([]byte, -len(value)&3)...)
}

func (i networkInterface) linkMessage(index int) []byte {
	message := encode(unix.IfInfomsg{Type: i.hardware, Index: int32(index), Flags: i.flags})
	message = appendAttribute(message, unix.IFLA_IFNAME, append([]byte(i.name), 0))
	message = appendAttribute(message, unix.IFLA_MTU, encode(i.mtu))
	return appendAttribute(message, unix.IFLA_ADDRESS, i.mac[:])
}

func (i networkInterface) addressMessage(index int) []byte {
	message := encode(unix.IfAddrmsg{
		Family: unix.AF_INET, Prefixlen: 8, Flags: unix.IFA_F_PERMANENT, Scope: i.scope, Index: uint32(index),
	})
	message = appendAttribute(message, unix.IFA_ADDRESS, i.address.AsSlice())
	message = appendAttribute(message, unix.IFA_LOCAL, i.address.AsSlice())
	return appendAttribute(message, unix.IFA_LABEL, append([]byte(i.name), 0))
}

// describeInterfaces responds to a request on a netlink socket.
func (s *stack) describeInterfaces(k *socket, request []byte) unix.Errno {
	var head unix.NlMsghdr
	if _, err := binary.Decode(request, binary.NativeEndian, &head); err != nil || len(request) == unix.SizeofNlMsghdr {
		return unix.EINVAL
	}
	k.localEnd.Port = k.serial
	var response []byte
	add := func(kind, flags uint16, body []byte) {
		size := uint32(unix.SizeofNlMsghdr + len(body))
		about := unix.NlMsghdr{Len: size, Type: kind, Flags: flags, Seq: head.Seq, Pid: k.localEnd.Port}
		response = append(append(response, encode(about)...), body...)
	}
	if head.Flags&unix.NLM_F_DUMP == 0 || head.Type != unix.RTM_GETLINK && head.Type != unix.RTM_GETADDR {
		s.refuse("a netlink request other than for the list of interfaces")
		add(unix.NLMSG_ERROR, 0, encode(unix.NlMsgerr{Error: -int32(unix.EOPNOTSUPP), Msg: head}))
		s.addDatagram(k, endpoint{}, endpoint{}, response)
		return 0
	}
	for index, i := range s.interfaces() {
		if family := request[unix.SizeofNlMsghdr]; head.Type == unix.RTM_GETLINK {
			add(unix.RTM_NEWLINK, unix.NLM_F_MULTI, i.linkMessage(index+1))
		} else if family != unix.AF_INET6 {
			add(unix.RTM_NEWADDR, unix.NLM_F_MULTI, i.addressMessage(index+1))
		}
	}
	add(unix.NLMSG_DONE, unix.NLM_F_MULTI, encode(uint32(0)))
	s.addDatagram(k, endpoint{}, endpoint{}, response)
	return 0
}
