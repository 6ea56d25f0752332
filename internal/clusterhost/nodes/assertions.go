package nodes

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/assertions"
)

// openLog gives a process of a binary the file for the reports of its assertions.
func (c *cluster) openLog(p *process, binary string) {
	var err error
	p.log, err = c.Assertions.Open(binary)
	c.fail(err)
}

// readLog takes what the assertions of a node have reported in its latest window. A broken one ends the run.
func (c *cluster) readLog(n *node) {
	reports, err := n.process.log.Read()
	c.fail(err)
	for _, a := range reports {
		a.Node, a.At = n.name, time.Duration(max(n.ran, n.process.began)-epoch)
		c.asserted = append(c.asserted, a)
		c.record.asserted(a)
		c.failed = c.failed || assertions.Broken(a)
	}
}
