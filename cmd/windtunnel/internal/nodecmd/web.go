package nodecmd

import (
	"fmt"
	"net/http"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/internal/base/version"
	"github.com/windtunnel/windtunnel/internal/loadtest/cluster"
	"github.com/windtunnel/windtunnel/internal/loadtest/metrics"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
)

// webFlag is the flag --web, with which a node serves metrics for Prometheus, and a gate also serves web pages about
// its jobs.
type webFlag struct {
	Web string `help:"Serve /metrics for Prometheus here, and a gate's jobs: PORT or HOST:PORT." placeholder:"ADDR"`

	access access
}

func (w *webFlag) check() error {
	if w.Web == "" {
		return nil
	}
	return remote.CheckAddress("--web", web.Address(w.Web))
}

// serve starts the web server for the nodes of this process, if --web is given. gateAt is the address of the gate among
// them.
func (w *webFlag) serve(c *remote.Process, gateAt core.Address, nodes ...*cluster.Node) (stop func(), err error) {
	if w.Web == "" {
		return func() {}, nil
	}
	process := metrics.Process{Version: version.String()}
	if c.Member != nil {
		process.CertificateEnds = c.Member.Ends
	}
	all := make([]metrics.Node, len(nodes))
	mux, pages := http.NewServeMux(), (*web.GatePages)(nil)
	for i, n := range nodes {
		all[i] = metrics.Of(process, n.Name(), n.Role())
		if g, is := n.Role().(*gate.Gate); is {
			pages = web.NewGatePages(g, func() (*client.Client, func(), error) {
				gateClient, stop, err := c.StartClient(gateAt, c.Logger(false), 0)
				if err != nil {
					return nil, nil, err
				}
				return gateClient.Client, stop, nil
			})
			pages.Register(mux, w.access.forViewers)
		}
	}
	mux.Handle("GET /metrics", w.access.forMonitoring(metrics.Handler(all...)))
	mux.Handle("GET /readyz", metrics.Ready(all...))
	mux.HandleFunc("GET /healthz", metrics.Alive)
	server, err := web.Start(web.Address(w.Web), mux)
	if err != nil {
		return nil, remote.StartFailure(err)
	}
	if pages == nil {
		c.Printf("see %smetrics\n", server.URL())
		return server.Stop, nil
	}
	c.Printf("see %s\n", server.URL())
	if remark := w.remark(); remark != "" {
		fmt.Fprintln(c.Err, "windtunnel:", remark)
	}
	return func() {
		server.Stop()
		pages.Stop()
	}, nil
}

// remark returns what the operator should know about a gate's pages, or "".
func (w *webFlag) remark() string {
	switch hasLogins := w.access.logins() != nil; {
	case !hasLogins && !w.access.isOpen:
		return closedPagesRemark
	case hasLogins && !remote.IsLoopback(web.Address(w.Web)):
		return "warning: " + w.Web + " has no TLS, so passwords and results cross the network in the clear: put a " +
			"proxy with TLS in front of it"
	}
	return ""
}
