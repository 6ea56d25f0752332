package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/follow"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// interval is an outage: the time in which a fault has interrupted something.
type interval struct {
	invariant.Period
	class      faultName    // the kind of the fault
	interrupts interruption // the links and flows that it interrupts
}

// history is what has happened in a run of a job file.
type history struct {
	*runPlan
	transfer time.Duration // how long the job's data may need to reach a worker

	outages    []interval         // in the order of their starts
	jumps      []string           // the nodes whose wall clocks have jumped
	waits      []invariant.Period // from the acceptance of each job until a worker has started it
	dispatches []invariant.Period // the times in which the gate may be starting a workflow
	starts     []invariant.Period // from the opening of each first attempt until its worker has accepted it
	changes    []invariant.Period // from the request of a change until it takes effect
	cancels    []invariant.Period // from the request of a cancellation until the gate has all measurements
	stops      []invariant.Stop
	gaveUp     bool // the command has exited before its job has ended
}

func (p *runPlan) newHistory() history {
	h := history{runPlan: p}
	if p.has[largeData] {
		h.transfer = time.Duration(p.shape.Datacenters) * 30 * time.Second // The uploads share the gate's link.
	}
	return h
}

// dispatched records that the gate has begun to start a workflow.
func (h *history) dispatched(at time.Duration) {
	h.dispatches = append(h.dispatches, invariant.Period{From: at, Until: at + 2*time.Second + h.transfer})
}

// recoveryTime is how long the nodes may need to reconnect after any outage, even if they have to try several peers.
const recoveryTime = (reconnectMargin + detourMargin) * time.Second

// expected derives what must hold, following the manual's pages "Outages that cost nothing" and "Stopping the load". It
// is the only place that says what a fault may cost. Each further fault can only weaken the requirements.
//
// In the result, MayLose allows load or measurements to be lost, and Holes allows gaps in the time series. If
// WholeAfter is not 0, the series must be complete after that time.
func (h *history) expected() invariant.Expected {
	meetsChange := func(c invariant.Period) bool { return overlaps(h.changes, c.From, c.Until) }
	x := invariant.Expected{
		MayLose: slices.ContainsFunc(h.outages, func(o interval) bool { return o.interrupts&workerLoss != 0 }),
		LateChange: h.interrupts(workerLink|gateLink, h.changes, recoveryTime+h.transfer) ||
			slices.ContainsFunc(h.cancels, meetsChange),
		// A standstill is an outage that makes a worker send its load late.
		Stalls:        h.exceeds(limit{countedOutages: standstill, value: h.file.MaxDelay.Seconds(), margin: 0.2}),
		Pauses:        slices.ContainsFunc(h.outages, func(o interval) bool { return o.interrupts&standstill != 0 }),
		Delays:        h.hasLongDelays,
		Waits:         len(h.outages) > 0 || h.has[otherJob] || h.has[largeData],
		MayMissResult: h.interrupts(clientLink, h.cancels, recoveryTime),
		Stops:         h.stops, Blocked: h.blocked(), Ahead: h.clocksAhead(),
	}
	misjudgesTime := h.mayMisjudgeSuspension()
	x.Stalls = x.Stalls || misjudgesTime
	for _, p := range h.starts {
		x.LateStart = max(x.LateStart, p.Until-p.From)
	}
	if misjudgesTime { // The workers may then lag behind the plan by the length of the suspensions.
		x.LateStart += h.outages[len(h.outages)-1].Until - h.outages[0].From
	}
	// The queue wait of a job is measured by the wall clocks of the gates that have owned the job.
	x.MayLose = x.MayLose || h.gateClocksDiffer() && h.interrupts(leadership, h.waits, 0)
	// Data that is sent to a worker a second time may arrive after the gate has stopped waiting for that datacenter.
	x.MayLose = x.MayLose || h.has[largeData] && h.shape.Datacenters > 1 && h.interrupts(workerLink, h.starts, 0)
	for _, l := range h.limits {
		if l.margin > 0 && h.exceeds(l) {
			x.Holes, x.MayLose = true, x.MayLose || !l.costsOnlySeries()
		}
	}
	if all := h.episodes(0); !x.MayLose && len(all) > 0 && !misjudgesTime {
		x.WholeAfter = all[len(all)-1].until + recoveryTime
	}
	// The gate waits only briefly for the last measurements of a cancelled job.
	if h.interrupts(measurements, h.cancels, seconds(redeliveryMargin)) {
		x.Holes, x.WholeAfter = true, 0
	}
	isOfManager := func(o interval) bool { return o.class == restarts && o.interrupts&workerLink != 0 }
	if h.gateClocksDiffer() && len(h.dispatches) > 1 && slices.ContainsFunc(h.outages, isOfManager) {
		x.Holes, x.WholeAfter = true, 0 // A later workflow may run on another gate's clock than the earlier ones.
	}
	x.Holes = x.Holes || x.MayLose
	return x
}

// episode is a sequence of outages so close together that the cluster has no time to recover between them.
type episode struct {
	outages []interval
	until   time.Duration
}

// count returns how many of the outages interrupt something.
func (e episode) count(what interruption) (n int) {
	for _, o := range e.outages {
		if o.interrupts&what != 0 {
			n++
		}
	}
	return n
}

// episodes groups the outages that are less than gap apart.
func (h *history) episodes(gap time.Duration) (all []episode) {
	for _, o := range h.outages {
		switch last := len(all) - 1; {
		case o.interrupts == 0:
		case last < 0 || o.From >= all[last].until+gap:
			all = append(all, episode{[]interval{o}, o.Until})
		default:
			if o.class == drops && o.From > all[last].until { // The packet loss begins again while a node reconnects.
				o.Until += seconds(detourMargin)
			}
			all[last] = episode{append(all[last].outages, o), max(all[last].until, o.Until)}
		}
	}
	return all
}

// exceeds reports whether the outages have lasted longer than a limit, such as a timeout, minus the margin that
// recovery needs. What one outage has interrupted may stay interrupted until its episode ends: for example, a restarted
// manager does not respond to its workers until it has a gate.
func (h *history) exceeds(l limit) bool {
	var length time.Duration
	for _, e := range h.episodes(seconds(l.margin)) {
		reachedBy := l.countedOutages
		// A limit for oneWorker is how long the gate waits for the entries of one slow worker. A straggling outage
		// holds up all entries of a datacenter, and one worker's entries for a little longer. The gate still waits for
		// that worker after a single long outage, but not if further outages follow. So straggling outages count only
		// in an episode of several outages.
		if reachedBy == oneWorker && len(e.outages) > 1 {
			reachedBy |= straggling
			if e.count(workerLink) > 1 { // Between two such outages, some workers may get through and others not.
				reachedBy |= workerLink
			}
		}
		first := slices.IndexFunc(e.outages, func(o interval) bool { return o.interrupts&reachedBy != 0 })
		if first < 0 {
			continue
		}
		from := e.outages[first].From
		if l.isOfDispatch() && !overlaps(h.dispatches, from, e.until+seconds(l.margin)) {
			continue
		}
		if l.set == nil { // Episodes add up only for the limits that the scenario configures itself.
			length = 0
		}
		length += e.until - from
		if length > seconds(l.value-l.margin) {
			return true
		}
	}
	return false
}

// interrupts reports whether an outage has interrupted something during one of some periods, or less than margin before
// it.
func (h *history) interrupts(what interruption, during []invariant.Period, margin time.Duration) bool {
	return slices.ContainsFunc(h.episodes(recoveryTime), func(e episode) bool {
		return slices.ContainsFunc(e.outages, func(o interval) bool {
			return o.interrupts&what != 0 && overlaps(during, o.From, e.until+margin)
		})
	})
}

func overlaps(periods []invariant.Period, from, until time.Duration) bool {
	return slices.ContainsFunc(periods, func(p invariant.Period) bool { return p.From <= until && from <= p.Until })
}

// blocked returns the periods in which an order to stop, or the measurements that an abort needs, may not arrive. Both
// need the network and a running gate, but no ledger. If the user's command has given up, its job ends only after no
// client has followed it for the time follow.Unattended.
func (h *history) blocked() (periods []invariant.Period) {
	for _, e := range h.episodes(recoveryTime) {
		for _, o := range e.outages {
			until := e.until + recoveryTime + h.transfer
			switch {
			case o.class == ledgerFaults:
				continue
			case o.interrupts&clientLink != 0 && h.gaveUp:
				until += follow.Unattended
			case o.interrupts&workerLoss != 0:
				until += seconds(limits()[1].value) // the time until a silent worker is given up
			}
			periods = append(periods, invariant.Period{From: o.From, Until: until})
		}
	}
	return periods
}

// mayMisjudgeSuspension reports whether nodes may miss a suspension (a machine sleeps, and its monotonic clock stops),
// or count it twice. They measure it by the clocks of their peers, and a workflow takes its time from a heartbeat. So
// another suspension, a new gate and the start of a workflow all confuse them.
func (h *history) mayMisjudgeSuspension() bool {
	for i, o := range h.outages {
		if o.class != suspensions {
			continue
		}
		confusing := slices.Concat(h.dispatches, h.starts)
		for k, other := range h.outages {
			replacesGate := other.interrupts&leadership != 0 && (other.class != pauses || h.shape.Gates > 0)
			// A restarted manager learns the job's clock only together with the job's data, which is slow if the data
			// is large.
			isSlow := other.class == restarts && h.has[largeData]
			if k != i && (other.class == suspensions || isSlow || replacesGate && o.interrupts&gateLink != 0) {
				confusing = append(confusing, invariant.Period{From: other.From, Until: other.Until + recoveryTime})
			}
		}
		if overlaps(confusing, o.From, o.Until+recoveryTime) {
			return true
		}
	}
	return false
}

func (h *history) gateClocksDiffer() bool {
	isOfGate := func(c wrongClock) bool { return topo.IsGate(c.node) }
	return h.shape.Gates > 0 && slices.ContainsFunc(h.clocks, isOfGate) || slices.ContainsFunc(h.jumps, topo.IsGate)
}

// clocksAhead returns by how much the clock of each worker is ahead of the gate's, if that has stayed the same.
func (h *history) clocksAhead() map[string]time.Duration {
	ahead := map[string]time.Duration{}
	for _, c := range h.clocks {
		ahead[c.node] += c.by
	}
	if h.gateClocksDiffer() {
		return nil
	}
	ofWorkers := map[string]time.Duration{}
	for _, name := range h.shape.WorkerNames() {
		if !slices.Contains(h.jumps, name) {
			ofWorkers[name] = ahead[name] - ahead[topo.Gate]
		}
	}
	return ofWorkers
}
