// Added to package net by windtunnel: the network interfaces of the simulated machine.

package net

import (
	"internal/byteorder"
	_ "unsafe"
)

//go:linkname seededEthernet runtime.seededEthernet
func seededEthernet() uint32 // the IPv4 address of the simulated eth0; 0 if the program sees the real interfaces

//go:linkname seededUsesEthernet runtime.seededUsesEthernet
func seededUsesEthernet() // notes that the run has used the address of eth0

// memoryIsEthernet reports whether an address belongs to eth0.
func memoryIsEthernet(ip IP) bool {
	b := ip.To4()
	if b == nil || b[0] == 0 || byteorder.BEUint32(b) != seededEthernet() {
		return false
	}
	seededUsesEthernet()
	return true
}

// memoryInterfaces returns the interface with an index, or all for 0, with their addresses.
func memoryInterfaces(index int) ([]Interface, []Addr) {
	own := nodeIP(uint64(seededEthernet()))
	hardware := HardwareAddr{2, 0, own[12], own[13], own[14], own[15]}
	all := []Interface{
		{Index: 1, MTU: 65536, Name: "lo", Flags: FlagUp | FlagLoopback | FlagRunning},
		{
			Index: 2, MTU: 1500, Name: "eth0", HardwareAddr: hardware,
			Flags: FlagUp | FlagBroadcast | FlagMulticast | FlagRunning,
		},
	}
	addresses := []Addr{
		&IPNet{IP: IPv4(127, 0, 0, 1), Mask: CIDRMask(8, 32)},
		&IPNet{IP: own, Mask: CIDRMask(8, 32)},
	}
	if index > 0 && index <= len(all) {
		all, addresses = all[index-1:index], addresses[index-1:index]
	}
	if seededAddress() == 0 && all[0].Flags&FlagLoopback != 0 { // Only a process that is not a node has IPv6.
		addresses = append(addresses, &IPNet{IP: IPv6loopback, Mask: CIDRMask(128, 128)})
	}
	return all, addresses
}

func memoryInterfaceTable(index int) []Interface {
	found, _ := memoryInterfaces(index)
	return found
}

// memoryAddressTable returns the addresses of an interface, or of all for nil.
func memoryAddressTable(of *Interface) []Addr {
	index := 0
	if of != nil {
		index = of.Index
	}
	_, found := memoryInterfaces(index)
	return found
}
