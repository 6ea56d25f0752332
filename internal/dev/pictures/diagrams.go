package main

// diagrams returns the drawn pictures by file name.
func diagrams() map[string][]byte {
	return map[string][]byte{
		"topology.svg": topology(), "environments.svg": environments(), "power-cut.svg": powerCut(),
	}
}

func topology() []byte {
	c := newCanvas(800, 340, "A client submits a job to a gate, which spreads it over the managers of two "+
		"datacenters. Their workers send the load, and statistics flow back.")
	c.box(16, 126, 100, 56, grey, "client", "CLI or Go API")
	c.arrow(116, 146, 178, 146)
	c.note(147, 138, faint, "job")
	c.arrow(178, 164, 116, 164)
	c.note(147, 181, faint, "results")
	c.box(178, 116, 132, 76, blue, "gate", "splits jobs,", "merges statistics")
	c.arrow(244, 192, 244, 232)
	c.box(178, 232, 132, 56, grey, "ledger", "a file, or etcd")
	for i, name := range []string{"datacenter A", "datacenter B"} {
		top := 16 + i*144
		c.rect(356, top, 298, 132, grey)
		c.note(426, top+22, faint, name)
		c.arrow(310, 138+i*32, 368, top+74)
		c.box(368, top+44, 118, 60, blue, "manager", "assigns cores")
		for worker := range 3 {
			y := top + 12 + worker*38
			c.arrow(486, top+74, 546, y+16)
			c.box(546, y, 96, 32, green, "worker")
			c.arrow(642, y+16, 704, y+16)
		}
	}
	c.note(679, 36, faint, "load")
	c.box(704, 16, 80, 276, orange, "target")
	c.note(400, 322, faint, "Work flows to the right. Statistics and backpressure flow back along the same path.")
	return c.end()
}

func environments() []byte {
	c := newCanvas(800, 340, "The same code runs on package transport when deployed, and on package sim in tests.")
	c.box(200, 16, 400, 60, blue, "the same code", "gate, manager, worker, client, or your own system")
	c.arrow(400, 76, 400, 104)
	c.box(200, 104, 400, 56, grey, "core.Env", "time, tasks, messages, randomness")
	c.arrow(320, 160, 220, 200)
	c.arrow(480, 160, 580, 200)
	c.box(24, 200, 360, 120, green, "deployed: package transport",
		"the real clock", "goroutines", "TCP and TLS", "one process for each node")
	c.box(416, 200, 360, 120, orange, "in tests: package sim",
		"virtual time", "one task at a time, in an order that a seed decides", "a network with injected faults",
		"all nodes in one process, replayable")
	return c.end()
}

func powerCut() []byte {
	c := newCanvas(800, 330, "A power cut keeps what was synced. Of later writes, any part may be lost.")
	c.note(52, 72, faint, "program")
	c.arrow(96, 108, 780, 108)
	c.note(764, 98, faint, "time")
	for i, call := range []struct {
		tone tone
		name string
	}{{green, "write A"}, {green, "fsync"}, {orange, "write B"}, {orange, "write C"}} {
		c.box(96+i*112, 46, 100, 44, call.tone, call.name)
	}
	c.note(202, 34, green.stroke, "synced: always kept")
	c.note(426, 34, orange.stroke, "only in the page cache")
	c.box(556, 46, 120, 44, red, "power cut")
	c.arrow(616, 90, 616, 150)
	c.rect(96, 150, 684, 132, grey)
	c.note(52, 212, faint, "disk after", "the cut")
	for i, state := range []struct {
		kept [3]bool
		text string
	}{
		{[3]bool{true, true, true}, "all is kept"},
		{[3]bool{true, false, false}, "both are lost"},
		{[3]bool{true, true, false}, "the last is lost"},
		{[3]bool{true, false, true}, "out of order"},
	} {
		left := 114 + i*168
		for page, name := range []string{"A", "B", "C"} {
			switch {
			case !state.kept[page]:
				c.box(left+page*49, 180, 46, 46, red, "lost")
			case page == 0:
				c.box(left, 180, 46, 46, green, name)
			default:
				c.box(left+page*49, 180, 46, 46, orange, name)
			}
		}
		c.note(left+72, 252, ink, state.text)
	}
	c.note(438, 310, faint, "The seed picks the moment and the state. The program restarts on it and must recover.")
	return c.end()
}
