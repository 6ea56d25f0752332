// Added to package net by windtunnel: the control messages of UDP sockets in memory. See cmsg(3), ip(7) and udp(7).

package net

import (
	"internal/byteorder"
	"slices"
	"syscall"
)

const memoryMaxSegments = 128 // the most datagrams that one send with UDP_SEGMENT may be split into

// memoryApplyControl returns the datagrams that one call sends, and sets their source if its control messages name one.
// Messages about the IP header, such as IP_TOS, have no effect.
func (fd *netFD) memoryApplyControl(data, control []byte, from *memoryEnd) (segments [][]byte, err error) {
	messages, err := syscall.ParseSocketControlMessage(control)
	if err != nil {
		return nil, syscall.EINVAL
	}
	size := int(fd.memory.getOptions().segment)
	for _, m := range messages {
		var source IP
		switch level, kind := m.Header.Level, m.Header.Type; {
		case level == syscall.IPPROTO_UDP && kind == memorySegment && len(m.Data) == 2: // UDP_SEGMENT
			size = int(byteorder.LEUint16(m.Data))
		case level == syscall.IPPROTO_UDP:
			return nil, syscall.EINVAL
		case level == syscall.IPPROTO_IP && kind == syscall.IP_PKTINFO && len(m.Data) == syscall.SizeofInet4Pktinfo:
			source = m.Data[4:8]
		case level == syscall.IPPROTO_IPV6 && kind == syscall.IPV6_PKTINFO && len(m.Data) >= syscall.SizeofInet6Pktinfo:
			source = m.Data[:IPv6len]
		}
		if !memoryIsWildcard(source) && memoryLocal(source) && memoryIs6(source) == memoryIs6(from.ip) {
			from.ip = slices.Clone(source)
		}
	}
	switch {
	case size == 0 || len(data) <= size:
		return [][]byte{data}, nil
	case len(data) > size*memoryMaxSegments:
		return nil, syscall.EINVAL
	}
	return slices.Collect(slices.Chunk(data, size)), nil
}

// memoryDescribe writes the control messages of a datagram of which n bytes were read. It returns their size, and the
// flags of recvmsg.
func (fd *netFD) memoryDescribe(datagram memoryDatagram, n int, control []byte) (used, flags int) {
	if n < len(datagram.data) {
		flags = syscall.MSG_TRUNC
	}
	add := func(level, kind uint32, data []byte) {
		if len(control)-used < syscall.CmsgLen(len(data)) {
			flags |= syscall.MSG_CTRUNC
			return
		}
		m := make([]byte, syscall.CmsgSpace(len(data)))
		byteorder.LEPutUint64(m, uint64(syscall.CmsgLen(len(data))))
		byteorder.LEPutUint32(m[8:], level)
		byteorder.LEPutUint32(m[12:], kind)
		copy(m[syscall.SizeofCmsghdr:], data)
		used += copy(control[used:], m)
	}
	options, link := fd.memory.getOptions(), []byte{1, 0, 0, 0} // the index of the interface; see memoryInterfaces
	if !datagram.to.IsLoopback() {
		link[0]++
	}
	if options.packetInfo6 != 0 {
		add(syscall.IPPROTO_IPV6, syscall.IPV6_PKTINFO, slices.Concat(datagram.to.To16(), link))
	}
	if to := []byte(datagram.to.To4()); options.packetInfo4 != 0 && to != nil {
		add(syscall.IPPROTO_IP, syscall.IP_PKTINFO, slices.Concat(link, to, to))
	}
	return used, flags
}
