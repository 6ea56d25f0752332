package manager

// phase says whether a manager leads its datacenter.
type phase uint8

const (
	joining   phase = iota // no gate has responded to its registration yet
	standby                // another manager leads; this one registers again at every heartbeat
	leading                // it is registered, and the gate has listed the jobs that earlier managers had
	rejoining              // it leads and registers again; the response may reset its state
)

// standing is the state of a manager towards the gate. The task that talks to the gate and the manager's main task each
// have a copy. The task that talks to the gate applies each event first, and then passes it to the main task.
type standing struct {
	phase    phase
	gateLost bool // the gate has not responded for GateTimeout, so load stops; in any phase
}

// gateEvent is something that changes a standing.
type gateEvent uint8

const (
	registrationDue gateEvent = iota
	registrationAnswered
	heartbeatAnswered
	toldToStandBy
	gateTimedOut
)

// after returns the standing after an event.
func (s standing) after(e gateEvent) standing {
	switch {
	case e == registrationAnswered:
		return standing{phase: leading}
	case e == toldToStandBy:
		return standing{phase: standby}
	case e == heartbeatAnswered || e == gateTimedOut:
		s.gateLost = e == gateTimedOut
	case s.phase == leading:
		s.phase = rejoining
	}
	return s
}

// knowsJobs reports whether the gate has named the jobs that an earlier manager may have known.
func (s standing) knowsJobs() bool { return s.phase == leading || s.phase == rejoining }

// registered reports whether the manager leads and is not registering again, which could reset its state.
func (s standing) registered() bool { return s.phase == leading }
