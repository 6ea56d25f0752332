package dockerapi

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// binding is a port on the test's localhost that leads to a port of a container, in the format of Docker's API.
type binding struct {
	HostIP   string `json:"HostIp"`
	HostPort string
}

// The range from which the simulated Docker engine chooses ports. It is below the ephemeral ports of the test's own
// sockets.
const (
	firstPort = 15001
	portCount = 4999
)

// exposePorts completes the exposed ports of a new container, and adds the protocol to ports that lack it.
func (c *container) exposePorts() {
	exposed, bindings := map[string]struct{}{c.image.exposedPort(): {}}, map[string][]binding{}
	for port := range c.config.ExposedPorts {
		exposed[withProtocol(port)] = struct{}{}
	}
	for _, port := range slices.Sorted(maps.Keys(c.hostSettings.PortBindings)) {
		exposed[withProtocol(port)], bindings[withProtocol(port)] = struct{}{}, c.hostSettings.PortBindings[port]
	}
	c.config.ExposedPorts, c.hostSettings.PortBindings = exposed, bindings
}

// wantedBindings returns the port bindings that a client has asked for. An empty HostPort means any port.
func (c *container) wantedBindings(port string) []binding {
	wanted, isBound := c.hostSettings.PortBindings[port]
	switch number, _, _ := strings.Cut(port, "/"); {
	case c.hostSettings.NetworkMode == "host":
		return []binding{{HostPort: number}}
	case c.hostSettings.NetworkMode == "none":
		return nil
	case len(wanted) == 0 && (isBound || c.hostSettings.PublishAllPorts):
		return []binding{{}}
	}
	return wanted
}

// publishPorts makes ports of localhost lead to a container. As in Docker, each start gets new ports, unless the client
// has specified them.
func (e *Engine) publishPorts(c *container) error {
	c.ports = map[string][]binding{}
	for _, port := range slices.Sorted(maps.Keys(c.config.ExposedPorts)) {
		c.ports[port] = nil
		for _, b := range c.wantedBindings(port) {
			local := leadingNumber(b.HostPort)
			if local == 0 {
				local = firstPort + e.portsChosen%portCount
				e.portsChosen++
			}
			b = binding{cmp.Or(b.HostIP, "0.0.0.0"), strconv.Itoa(local)}
			hasPort := slices.ContainsFunc(c.ports[port], func(o binding) bool { return o.HostPort == b.HostPort })
			if strings.HasSuffix(port, "/tcp") && !hasPort {
				if err := e.host.Publish(local, c.node, leadingNumber(port)); err != nil {
					e.unpublishPorts(c)
					return err
				}
			}
			c.ports[port] = append(c.ports[port], b)
		}
	}
	return nil
}

func (e *Engine) unpublishPorts(c *container) {
	for port, bindings := range c.ports {
		for _, b := range bindings {
			if strings.HasSuffix(port, "/tcp") {
				e.host.Unpublish(leadingNumber(b.HostPort))
			}
		}
	}
	c.ports = nil
}

// PortInUse returns the error of Host.Publish for a port that leads to another server.
func PortInUse(port int) error {
	return failure(http.StatusInternalServerError, "Bind for 0.0.0.0:%d failed: port is already allocated", port)
}

// leadingNumber returns the port of "5432/tcp", or the first port of "8000-8010", or 0.
func leadingNumber(port string) int {
	digits := len(port) - len(strings.TrimLeft(port, "0123456789"))
	number, _ := strconv.Atoi(port[:digits])
	return number
}
