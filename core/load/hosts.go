package load

import (
	"net"
	"net/netip"
	"net/url"
	"strings"
)

func (t Target) validateHosts() error {
	for _, list := range []struct {
		field string
		items []string
	}{{"redirect_hosts", t.RedirectHosts}, {"resolve", t.Resolve}} {
		if len(list.items) > MaxHosts {
			return invalid(list.field, len(list.items), "at most 16")
		}
	}
	for _, host := range t.RedirectHosts {
		if host == "" || strings.ContainsAny(host, ":/ {") {
			return invalid("redirect_hosts", quote(host), "the name of a host, like login.example.com")
		}
	}
	if u, err := url.Parse(t.Proxy); t.Proxy != "" && (err != nil || u.Scheme != "http" || u.Hostname() == "" ||
		len(t.Proxy) > MaxHeader || u.Path != "" && u.Path != "/") {
		return invalid("proxy", "(given)", "like http://127.0.0.1:3128") // hide the URL, which may have a password
	}
	for _, entry := range t.Resolve {
		if _, _, ok := splitResolve(entry); !ok {
			return invalid("resolve", quote(entry), "HOST:PORT:ADDRESS, like shop.example:443:10.0.0.7")
		}
	}
	return nil
}

// splitResolve divides "host:port:address".
func splitResolve(entry string) (from string, to netip.Addr, ok bool) {
	host, rest, _ := strings.Cut(entry, ":")
	port, address, _ := strings.Cut(rest, ":")
	to, err := netip.ParseAddr(strings.Trim(address, "[]"))
	return strings.ToLower(host) + ":" + port, to, err == nil && host != "" && !anyIsTemplate(host) &&
		port != "" && port[0] != '0' && len(port) <= 5 &&
		!strings.ContainsFunc(port, func(r rune) bool { return r < '0' || r > '9' })
}

// ConnectTo returns the address to which requests for a host and port go: that address itself, unless Resolve maps it
// to another address.
func (t Target) ConnectTo(address string) string {
	for _, entry := range t.Resolve {
		if from, to, ok := splitResolve(entry); ok && from == strings.ToLower(address) {
			_, port, _ := strings.Cut(from, ":")
			return net.JoinHostPort(to.String(), port)
		}
	}
	return address
}

// Hosts returns the names and addresses that the target's requests name as a destination: in URLs, proxies,
// RedirectHosts and Resolve. A host may occur several times.
func (t *Target) Hosts() (hosts []string) {
	for _, request := range t.Requests() {
		if u, err := ParseURL(request.URL); err == nil { // a request that Go code defines may have no URL
			hosts = append(hosts, u.Hostname())
		}
		if u, err := url.Parse(request.Proxy); err == nil && request.Proxy != "" {
			hosts = append(hosts, u.Hostname())
		}
		hosts = append(hosts, request.RedirectHosts...)
		for _, entry := range request.Resolve {
			if _, to, ok := splitResolve(entry); ok {
				hosts = append(hosts, to.String())
			}
		}
	}
	return hosts
}
