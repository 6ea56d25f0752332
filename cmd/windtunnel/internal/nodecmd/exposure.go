package nodecmd

import (
	"fmt"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/internal/loadtest/web"
)

// exposureFlags let the operator allow network access that is refused by default.
type exposureFlags struct {
	Insecure bool `help:"Listen beyond loopback without certificates, open to everybody who reaches the port."`
}

// checkListen refuses a node that other machines could reach without a certificate.
func (f exposureFlags) checkListen(listen string, hasCertificate bool) error {
	if hasCertificate || f.Insecure || remote.IsLoopback(listen) {
		return nil
	}
	return fmt.Errorf("everybody who reaches %s could read jobs and send load. %s", listen, remote.HowToSecure)
}

// pagesFlag is for the commands that run a gate.
type pagesFlag struct {
	OpenPages bool `help:"Show all jobs on the pages of --web to everybody, without a login."`
}

// arePagesPublic reports whether a gate's web pages can be seen without a login. That is so if the gate has no
// certificates, and everybody who reaches the pages also reaches the gate's own port.
func (f pagesFlag) arePagesPublic(listen, pages string, hasCertificate bool) bool {
	return f.OpenPages || !hasCertificate && (remote.IsLoopback(web.Address(pages)) || !remote.IsLoopback(listen))
}
