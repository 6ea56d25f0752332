package dockerapi

import (
	"encoding/json"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

// gatewayAddress is the address at which a test that itself runs in a container looks for published ports.
const gatewayAddress = "127.0.0.1"

// The types in this file are parts of the responses of Docker's API to inspecting and listing containers.
type containerState struct {
	Status                state
	Running, Paused       bool
	ExitCode              int
	StartedAt, FinishedAt time.Time
	Health                *health `json:",omitempty"`
}

type endpoint struct{ NetworkID, IPAddress, Gateway string }

type networkSettings struct {
	Ports              map[string][]binding
	IPAddress, Gateway string
	Networks           map[string]endpoint
}

func (e *Engine) networkSettings(c *container) networkSettings {
	s := networkSettings{Ports: map[string][]binding{}, Networks: map[string]endpoint{}}
	if c.isUp() && c.hostSettings.NetworkMode != "host" {
		s.Ports, s.IPAddress, s.Gateway = c.ports, c.address, gatewayAddress
	}
	for _, n := range e.networks {
		if slices.Contains(c.networks, n.ID) {
			s.Networks[n.Name] = endpoint{n.ID, s.IPAddress, s.Gateway}
		}
	}
	return s
}

func (e *Engine) inspect(r *request, c *container) error {
	host := c.rawHost
	if len(host) == 0 || string(host) == "null" {
		host = json.RawMessage("{}")
	}
	r.replyJSON(http.StatusOK, struct {
		ID              string `json:"Id"`
		Name, Image     string
		Created         time.Time
		State           containerState
		Config          config
		HostConfig      json.RawMessage
		NetworkSettings networkSettings
	}{
		ID: c.id, Name: "/" + c.name, Image: c.image.id(), Created: c.created.UTC(), Config: c.config, HostConfig: host,
		State: containerState{
			Status: c.state, Running: c.isUp(), Paused: c.state == paused, ExitCode: c.exitCode,
			StartedAt: c.started.UTC(), FinishedAt: c.finished.UTC(), Health: c.health,
		},
		NetworkSettings: e.networkSettings(c),
	})
	return nil
}

type portSummary struct {
	IP          string `json:",omitempty"`
	PrivatePort int
	PublicPort  int `json:",omitempty"`
	Type        string
}

type containerSummary struct {
	ID              string `json:"Id"`
	Names           []string
	Image, ImageID  string
	Created         int64
	State           state
	Labels          map[string]string
	Ports           []portSummary
	NetworkSettings struct{ Networks map[string]endpoint }
}

func (e *Engine) list(r *request) error {
	filters, err := r.filters("label", "name", "id", "status", "ancestor")
	if err != nil {
		return err
	}
	var all []containerSummary
	for _, c := range slices.Backward(e.containers) {
		if (c.isUp() || r.flag("all") || len(filters["status"]) > 0) && c.passes(filters) {
			all = append(all, e.summary(c))
		}
	}
	r.replyJSON(http.StatusOK, orEmpty(all))
	return nil
}

// passes reports whether the container matches all filters of a request to list containers.
func (c *container) passes(filters map[string][]string) bool {
	hasName := func(pattern string) bool {
		name, err := regexp.Compile(pattern)
		return err == nil && (name.MatchString(c.name) || name.MatchString("/"+c.name))
	}
	return hasLabels(c.config.Labels, filters["label"]) && matchesFilter(filters["name"], hasName) &&
		matchesFilter(filters["id"], func(id string) bool { return strings.HasPrefix(c.id, id) }) &&
		matchesFilter(filters["status"], func(s string) bool { return state(s) == c.state }) &&
		matchesFilter(filters["ancestor"], func(image string) bool { return image == c.image.Name })
}

func (e *Engine) summary(c *container) containerSummary {
	s := containerSummary{
		ID: c.id, Names: []string{"/" + c.name}, Image: c.image.Name, ImageID: c.image.id(), Created: c.created.Unix(),
		State: c.state, Labels: c.config.Labels, Ports: []portSummary{},
	}
	settings := e.networkSettings(c)
	s.NetworkSettings.Networks = settings.Networks
	for _, port := range slices.Sorted(maps.Keys(settings.Ports)) {
		_, protocol, _ := strings.Cut(port, "/")
		bindings := settings.Ports[port]
		if len(bindings) == 0 {
			bindings = []binding{{}}
		}
		for _, b := range bindings {
			s.Ports = append(s.Ports, portSummary{b.HostIP, leadingNumber(port), leadingNumber(b.HostPort), protocol})
		}
	}
	return s
}
