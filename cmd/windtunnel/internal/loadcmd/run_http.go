package loadcmd

import (
	"strconv"

	"github.com/windtunnel/windtunnel/core/load"
)

// httpFlags are the flags of a load test of a single URL. They set the job file's keys that such a test often needs,
// under the names that curl has for them.
type httpFlags struct {
	Expect     string `env:"-" placeholder:"200" help:"Statuses that are OK, like 200 or 2xx,404."`
	Timeout    string `env:"-" placeholder:"10s" help:"How long to wait for its response."`
	Resolve    string `env:"-" placeholder:"HOST:PORT:ADDRESS" help:"Connect to this address for a host."`
	Proxy      string `env:"-" short:"x" placeholder:"URL" help:"An HTTP proxy for the requests."`
	Location   bool   `env:"-" short:"L" help:"Follow redirects, but never to another host."`
	User       string `env:"-" short:"u" placeholder:"USER:PASSWORD" help:"Basic authentication."`
	Compressed bool   `env:"-" help:"Accept compressed responses."`
	HTTP       string `env:"-" name:"http" placeholder:"VERSION" help:"1.1 or 2; the target chooses if left out."`
	Insecure   bool   `env:"-" short:"k" help:"Accept any certificate; send secrets to a --gate without one."`
	Cacert     string `env:"-" placeholder:"FILE" help:"Certificates to trust."`
	Cert       string `env:"-" placeholder:"FILE" help:"A client certificate, and its key unless --cert-key is given."`
	Key        string `env:"-" name:"cert-key" placeholder:"FILE" help:"The key of the client certificate."`
}

// settings returns the flags as keys of a job file.
func (f httpFlags) settings() (http, checks map[string]string) {
	http, checks = map[string]string{}, map[string]string{}
	for key, value := range map[string]string{
		"timeout": f.Timeout, "basic": f.User, "version": f.HTTP, "ca": f.Cacert, "certificate": f.Cert, "key": f.Key,
		"resolve": f.Resolve, "proxy": f.Proxy,
	} {
		if value != "" {
			http[key] = value
		}
	}
	if f.Location {
		http["redirects"] = strconv.Itoa(load.MaxRedirects)
	}
	if f.Compressed {
		http["compressed"] = "true"
	}
	if f.Insecure {
		http["insecure"] = "true"
	}
	if f.Expect != "" {
		checks["status"] = f.Expect
	}
	return http, checks
}
