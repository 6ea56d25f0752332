package hosts

import (
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/audit"
)

// row is a row of the table "When something fails" in docs/operating/outages.md, with the trials that check it. A trial
// has a name, the shape of its cluster, and a function that runs on that cluster (type fleet).
type row struct {
	fails, happens string // the two columns: what fails, and what happens then
	trials         []trial
}

// In these trials, a node that vanishes ends without closing its connections. A node that moves vanishes, and returns
// at another address.
var failureRows = []row{
	{
		"a worker is killed or cut off",
		"after 16.5 s another worker runs the rest of its plan. " +
			"What was due in between is `unknown_at_most`, unless the worker returns and reports what it has sent",
		[]trial{
			{"worker killed", shape{}, workerIsReplaced(kill)},
			{"worker vanishes", shape{}, workerIsReplaced(vanish)},
			{"worker cut off outbound", shape{}, workerIsReplaced(cutFrom(manager, outbound))},
			{"worker cut off inbound", shape{}, workerIsReplaced(cutFrom(manager, inbound))},
			{"worker returns", shape{}, workerReportsLate},
		},
	},
	{
		"a worker stalls for up to 13 s", "its results arrive late, and the exit code may be 6",
		[]trial{{"worker stalls", shape{}, costsNothing(stall, worker, 13*time.Second)}},
	},
	{
		"a worker gets SIGTERM", "it hands its load over. Users keep the count of their `iterations`, but log in " +
			"again. Requests that still wait after 1 s are interrupted",
		[]trial{{"worker terminated", shape{}, workerHandsOver}},
	},
	{
		"all workers of a datacenter", "the job is PARTIAL",
		[]trial{
			{"all workers killed", shape{secondDatacenter: true}, jobIsPartial(kill)},
			{"all workers vanish", shape{secondDatacenter: true}, jobIsPartial(vanish)},
		},
	},
	{
		"a manager restarts, or a standby takes over", "workers continue; nothing is lost",
		[]trial{
			{"manager restarts", shape{}, costsNothing(kill, manager, 2*time.Second)},
			{"manager moves", shape{}, costsNothing(vanish, manager, 2*time.Second)},
			{"leading manager killed", shape{standbyManagers: 1}, standbyLeads(kill, manager)},
			{"leading manager isolated", shape{standbyManagers: 1}, standbyLeads(isolate, manager)},
		},
	},
	{
		"the only manager, for good",
		"its workers stop after 15 s; the job ends PARTIAL or TIMEOUT. " +
			"New jobs wait for its datacenter, unless their `datacenters` leave it out",
		[]trial{
			{"only manager killed", shape{secondDatacenter: true}, datacenterIsAwaited(kill)},
			{"only manager vanishes", shape{secondDatacenter: true}, datacenterIsAwaited(vanish)},
		},
	},
	{
		"the only manager gets SIGTERM, and does not return",
		"a little over a minute after its end, new jobs leave the datacenter out",
		[]trial{{"only manager terminated", shape{secondDatacenter: true}, datacenterIsLeftOut}},
	},
	{
		"the gate stalls or restarts with a ledger, within 24 s",
		"workers buffer their measurements; the result is complete",
		[]trial{
			{"gate stalls", shape{}, costsNothing(stall, gate, 24*time.Second)},
			{"gate restarts", shape{}, costsNothing(kill, gate, 24*time.Second)},
			{"gate moves", shape{}, costsNothing(vanish, gate, 19*time.Second)}, // Its name is cached for 5 s more.
		},
	},
	{
		"no gate for 30 s, or etcd has no majority",
		"load stops after 30 to 35 s; without etcd, up to `--lease` later. " +
			"The rest of the plan runs when a gate is back. All that was sent is counted",
		[]trial{
			{"gate restarts late", shape{}, loadPauses(0, kill, gate)},
			{"gate cut off for long", shape{}, loadPauses(0, cutFrom(manager, bothWays), gate)},
			{"etcd majority killed", shape{etcdMembers: 3}, loadPauses(lease, kill, "etcd-1", "etcd-2")},
			{"etcd majority isolated", shape{etcdMembers: 3}, loadPauses(lease, isolate, "etcd-1", "etcd-2")},
		},
	},
	{
		"the gate is gone, or restarts without a ledger", "`run` writes what it has, with exit code 4",
		[]trial{
			{"gate killed", shape{}, clientGivesUp(func(f *fleet) { kill(f, gate) })},
			{"gate vanishes", shape{}, clientGivesUp(func(f *fleet) { vanish(f, gate) })},
			{"gate forgets", shape{noLedger: true}, clientGivesUp(func(f *fleet) { f.interrupt(kill, 0, gate) })},
		},
	},
	{
		"the gate gets SIGTERM",
		"jobs have half of `--stop-within` to end. With a ledger it stops at once, and they continue later",
		[]trial{
			{"gate terminated without a ledger", shape{noLedger: true}, gateAwaitsItsJob},
			{"gate terminated with a ledger", shape{}, costsNothing(terminate, gate, 15*time.Second)},
		},
	},
}

// requireDelay checks a delay that the manual states against the delay seen at the target. A timeout counts from the
// last heartbeat before the fault, so it may elapse earlier. Its effect needs a few messages and the next request, so
// it may be seen later.
func (f *fleet) requireDelay(what string, got, least, most time.Duration) {
	const earlier, later = 2 * time.Second, 2 * time.Second
	f.t.Logf("%s after %v", what, got.Round(100*time.Millisecond))
	require.GreaterOrEqual(f.t, got, least-earlier, what)
	require.LessOrEqual(f.t, got, most+later, what)
}

const spareWorker = "a-worker-2"

func workerIsReplaced(fail fault) func(*fleet) {
	return func(f *fleet) {
		const delay = 16500 * time.Millisecond
		j := f.run(35 * time.Second)
		f.startWorker("a", spareWorker)
		failed := time.Now()
		fail(f, worker)
		r := j.result(exitcode.Incomplete, "COMPLETED")
		require.Len(f.t, r.Lost, 1)
		require.Equal(f.t, [2]string{worker, spareWorker}, [2]string{r.Lost[0].Worker, r.Lost[0].Next})
		before, after := j.requestTimesOf(worker), j.requestTimesOf(spareWorker)
		require.Less(f.t, before[len(before)-1], after[0], "both workers have sent load at once")
		f.requireDelay("the successor sends", after[0].Sub(failed), delay, delay)
		require.Equal(f.t, j.planned, r.Requests+audit.Sum(r).UnknownAtMost)
	}
}

func workerReportsLate(f *fleet) {
	j := f.run(outlastsTimeouts)
	f.startWorker("a", spareWorker)
	f.interrupt(cutFrom(manager, bothWays), 22*time.Second, worker)
	r := j.result(exitcode.Incomplete, "COMPLETED")
	require.Zero(f.t, audit.Sum(r).UnknownAtMost)
	require.Len(f.t, j.arrivals(), int(r.Requests+audit.Sum(r).RefusedSent))
}

func workerHandsOver(f *fleet) {
	j := f.run(30*time.Second, "accept_lost: true") // Two skipped requests are over 1 % of this job.
	f.startWorker("a", spareWorker)
	terminate(f, worker)
	r := j.result(exitcode.OK, "COMPLETED")
	require.True(f.t, r.Complete)
	require.EqualValues(f.t, len(j.requestTimesOf(worker))+len(j.requestTimesOf(spareWorker)), r.Requests)
	require.InDelta(f.t, j.planned, r.Requests, rate, "a handover skips less than a second")
}

func jobIsPartial(fail fault) func(*fleet) {
	return func(f *fleet) {
		j := f.run(25 * time.Second)
		fail(f, worker)
		j.result(exitcode.Incomplete, "PARTIAL")
		require.Len(f.t, j.requestTimesOf("b-worker-1"), int(j.planned/2))
	}
}

// outlastsTimeouts is a job length that is longer than every timeout, so that a timeout after an early fault would lose
// load.
const outlastsTimeouts = 45 * time.Second

// costsNothing checks that a job loses nothing when a node has a fault for some time.
func costsNothing(fail fault, node string, lasts time.Duration) func(*fleet) {
	return func(f *fleet) {
		j := f.run(outlastsTimeouts)
		f.interrupt(fail, lasts, node)
		j.requireNoLoss()
	}
}

func standbyLeads(fail fault, leader string) func(*fleet) {
	return func(f *fleet) {
		j := f.run(outlastsTimeouts)
		fail(f, leader)
		j.requireNoLoss()
	}
}

func datacenterIsAwaited(fail fault) func(*fleet) {
	return func(f *fleet) {
		j := f.run(25 * time.Second)
		failed := time.Now()
		fail(f, manager)
		j.result(exitcode.Incomplete, "PARTIAL")
		sent := j.requestTimesOf(worker)
		f.requireDelay("the worker stops", sent[len(sent)-1].Sub(failed), 15*time.Second, 15*time.Second)
		f.run(4*time.Second, "datacenters: [b]").requireNoLoss()
		f.awaitOutput(f.submit(4*time.Second).process, "waiting for datacenter a")
	}
}

func datacenterIsLeftOut(f *fleet) {
	terminate(f, manager)
	time.Sleep(70 * time.Second)
	j := f.run(4 * time.Second)
	j.requireNoLoss()
	require.Len(f.t, j.requestTimesOf("b-worker-1"), int(j.planned))
}

const lease = 10 * time.Second // the default of --lease

// loadPauses checks that load stops during a long outage of nodes, and continues afterwards. responds is how long the
// gate may still respond after the outage has begun.
func loadPauses(responds time.Duration, fail fault, nodes ...string) func(*fleet) {
	return func(f *fleet) {
		const outage = 50 * time.Second
		j := f.run(outage + 30*time.Second)
		id, failed := f.onlyJob(), time.Now()
		f.interrupt(fail, outage, nodes...)
		before := j.requestTimesOf(worker)
		f.requireDelay("the load stops", before[len(before)-1].Sub(failed), 30*time.Second, 35*time.Second+responds)
		f.await("the rest of the plan", func() bool { return len(j.arrivals()) > len(before) })
		j.wait() // The outage may have been longer than the client's timeout.
		j.process = f.launch("follow", id, "--out", j.name+".json")
		r := j.result(exitcode.Incomplete, "COMPLETED")
		require.Len(f.t, j.arrivals(), int(r.Requests))
	}
}

func clientGivesUp(loseGate func(*fleet)) func(*fleet) {
	return func(f *fleet) {
		j := f.run(20 * time.Second)
		time.Sleep(5 * time.Second) // The first windows reach the client.
		loseGate(f)
		require.Positive(f.t, j.result(exitcode.Incomplete, "RUNNING").Requests)
	}
}

func gateAwaitsItsJob(f *fleet) {
	j := f.run(15 * time.Second)
	terminate(f, gate)
	j.requireNoLoss()
}
