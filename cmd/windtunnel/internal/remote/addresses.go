package remote

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// CheckAddress returns an error if a flag's value is not an address that can be dialed or, with port 0, listened
// on.
func CheckAddress(flag, value string) error {
	host, port, err := net.SplitHostPort(value)
	if err == nil && !strings.Contains(host, "/") {
		if _, err = strconv.ParseUint(port, 10, 16); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s is %q, must be HOST:PORT, such as 127.0.0.1:7400", flag, value)
}

// CheckAddresses checks a flag that takes one or more addresses, each once.
func CheckAddresses(flag string, values []string) error {
	if len(values) == 0 {
		return CheckAddress(flag, "")
	}
	for i, value := range values {
		if err := CheckAddress(flag, value); err != nil {
			return err
		}
		if slices.Contains(values[:i], value) {
			return fmt.Errorf("%s has %s twice", flag, value)
		}
	}
	return nil
}

// CheckGates checks the --gate flag: one gate, or several that share a ledger.
func CheckGates(value string) error { return CheckAddresses("--gate", strings.Split(value, ",")) }

// HowToSecure is the advice for a connection beyond loopback that has no certificates.
const HowToSecure = `Give the cluster certificates:

    windtunnel gate --listen HOST:PORT --authority DIR
    windtunnel token manager --authority DIR --out manager.token
    windtunnel token worker --authority DIR --out worker.token
    windtunnel token client NAME --authority DIR --out client.token

Then start each manager, worker and client with --join @FILE of its token.
If you trust everybody on this network, pass --insecure instead.`

// IsLoopback reports whether only this machine can reach an address. It also returns true for an invalid address, whose
// error is reported when the caller listens on it.
func IsLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err != nil || host == "localhost" || ip != nil && ip.IsLoopback()
}
