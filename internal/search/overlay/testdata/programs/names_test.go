//go:build overlay

package programs

import (
	"testing"
	_ "unsafe"
)

//go:linkname allowsLookup net.memoryAllowsLookup
func allowsLookup(name string) bool

// No name is looked up here: this asks only whether it would be.
func TestNamesOfOtherMachines(t *testing.T) {
	for name, want := range map[string]bool{
		"localhost": true, "LocalHost.": true, "127.0.0.1": true, "::1": true,
		"example.com": false, "localhost.example.com": false, "192.0.2.1": false, "": false,
	} {
		if allowsLookup(name) != want {
			t.Errorf("%q: want %v", name, want)
		}
	}
}
