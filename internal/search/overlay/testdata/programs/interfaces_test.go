package programs

import (
	"net"
	"testing"
)

// Programs such as those for WebRTC listen on each address of the machine, and ignore loopback.
func TestAddressesOfInterfaces(t *testing.T) {
	addresses, err := net.InterfaceAddrs()
	if err != nil || len(addresses) != 3 {
		t.Fatal(addresses, err)
	}
	for _, address := range addresses {
		ip := address.(*net.IPNet).IP
		server, err := net.ListenUDP("udp", &net.UDPAddr{IP: ip})
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		client, err := net.Dial("udp", server.LocalAddr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		client.Write([]byte("a"))
		if _, from, err := server.ReadFromUDP(make([]byte, 1)); err != nil || !from.IP.Equal(ip) {
			t.Errorf("a datagram to %v comes from %v: %v", ip, from, err)
		}
	}
}
