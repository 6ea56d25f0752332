package dockerapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
)

// network is an emulated Docker network. It is only a name and has no effect on traffic: containers cannot connect to
// each other, and the test reaches all of them.
type network struct {
	ID           string `json:"Id"`
	Name, Driver string
	Labels       map[string]string
}

const (
	defaultNetwork = "bridge"
	maxNetworks    = 1000
)

func (e *Engine) findNetwork(name string) (*network, error) {
	for _, n := range e.networks {
		if isNamed(name, n.Name, n.ID) {
			return n, nil
		}
	}
	return nil, failure(http.StatusNotFound, "network %s not found", name)
}

// attach connects a new container to the named networks, and to the network that its NetworkMode selects.
func (e *Engine) attach(c *container, names []string) error {
	switch mode := c.hostSettings.NetworkMode; {
	case strings.HasPrefix(mode, "container:"):
		return refuse("sharing the network of another container")
	case mode == "host", mode == "none":
		return nil
	case mode != "" && mode != "default":
		names = append(names, mode)
	case len(names) == 0:
		names = []string{defaultNetwork}
	}
	for _, name := range names {
		n, err := e.findNetwork(name)
		if err != nil {
			return err
		}
		c.networks = append(c.networks, n.ID)
	}
	return nil
}

func (e *Engine) serveNetworks(r *request, name, action string) error {
	switch r.Method + " " + name {
	case "GET ":
		return e.listNetworks(r)
	case "POST create":
		return e.createNetwork(r)
	}
	n, err := e.findNetwork(name)
	if err != nil {
		return err
	}
	switch r.Method + " " + action {
	case "GET ":
		r.replyJSON(http.StatusOK, e.describeNetwork(n))
	case "DELETE ":
		e.networks = slices.DeleteFunc(e.networks, func(other *network) bool { return other == n })
		r.replyEmpty(http.StatusNoContent)
	case "POST connect", "POST disconnect":
		return e.connect(r, n, action == "connect")
	default:
		return refuse("the endpoint %s /networks/ID/%s", r.Method, action)
	}
	return nil
}

func (e *Engine) createNetwork(r *request) error {
	n := &network{}
	if err := r.decode(n); err != nil {
		return err
	}
	if other, _ := e.findNetwork(n.Name); other != nil {
		return failure(http.StatusForbidden, "network with name %s already exists", n.Name)
	}
	if len(e.networks) == maxNetworks {
		return refuse("more than %d networks", maxNetworks)
	}
	n.ID, n.Driver = e.newID(), cmp.Or(n.Driver, "bridge")
	e.networks = append(e.networks, n)
	r.replyJSON(http.StatusCreated, struct {
		ID      string `json:"Id"`
		Warning string
	}{ID: n.ID})
	return nil
}

// connect connects the container that the request names to n, or disconnects it if connects is false.
func (e *Engine) connect(r *request, n *network, connects bool) error {
	var body struct{ Container string }
	if err := r.decode(&body); err != nil {
		return err
	}
	c, err := e.find(body.Container)
	if err != nil {
		return err
	}
	if !connects && c.isUp() && !slices.ContainsFunc(c.networks, func(id string) bool { return id != n.ID }) {
		return refuse("disconnecting a running container from its last network (use --disturb for network faults)")
	}
	c.networks = slices.DeleteFunc(c.networks, func(id string) bool { return id == n.ID })
	if connects {
		c.networks = append(c.networks, n.ID)
	}
	r.reply(http.StatusOK, "text/plain", nil)
	return nil
}

type networkDescription struct {
	network
	IPAM       struct{ Config []struct{ Gateway string } }
	Containers map[string]struct{ Name string }
}

func (e *Engine) describeNetwork(n *network) networkDescription {
	d := networkDescription{network: *n, Containers: map[string]struct{ Name string }{}}
	d.IPAM.Config = []struct{ Gateway string }{{gatewayAddress}}
	for _, c := range e.containers {
		if c.isUp() && slices.Contains(c.networks, n.ID) {
			d.Containers[c.id] = struct{ Name string }{c.name}
		}
	}
	return d
}

func (e *Engine) listNetworks(r *request) error {
	filters, err := r.filters("name", "label")
	if err != nil {
		return err
	}
	var all []networkDescription
	for _, n := range e.networks {
		hasName := func(part string) bool { return strings.Contains(n.Name, strings.Trim(part, "^$")) }
		if matchesFilter(filters["name"], hasName) && hasLabels(n.Labels, filters["label"]) {
			all = append(all, e.describeNetwork(n))
		}
	}
	r.replyJSON(http.StatusOK, orEmpty(all))
	return nil
}
