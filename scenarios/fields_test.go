//go:build long

package scenarios_test

import (
	"flag"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/scenarios/internal/fields"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// unreachable lists the uses of fields that no run can have.
var unreachable = []struct {
	names  string
	uses   fields.Use
	reason string
}{
	{"incident.Record.Partial measured.Totals.Inexact measured.Totals.LeftOut", fields.Sent | inLedger,
		"only a job or a worker of an earlier release causes them"},
	{"stats.Tally.Measured stats.Tally.Waiting", fields.Sent | inLedger, "a worker moves them into its entry"},
	{"stats.Sketch.sumHigh", fields.Sent | inLedger, "it needs latencies that add up to centuries"},
	{"pushlog.Batch.job pushlog.Batch.pushes", fields.Sent, "they are counted as the fields of protocol.PushBatch"},
	{"load.Iteration.Values", inLedger, "a gate fills them in after it has stored the job's plan"},
	{`protocol.JobStatus.Criteria protocol.JobStatus.Interim protocol.JobStatus.LedgerFailing
		protocol.JobStatus.Measured protocol.JobStatus.StandsBy measured.Interim.Client measured.Interim.Group
		measured.Interim.Part measured.Interim.Stream measured.Interim.Waiting`, inLedger,
		"only responses have them, and stored pushes do not"},
	{"protocol.Split.Cancelled", inLedger | fields.Lost | fields.Overtaken,
		"a gate does not keep such a split, so no order has it"},
}

const inLedger = fields.Stored | fields.Restored

// reachRareUses names the scenarios that get further runs until every field has had every use. Some uses occur in only
// one run of 300, and each change of the code draws new schedules.
var reachRareUses = []string{
	"generated-orders", "generated-messages", "generated-small-buffers", "generated-measurements", "generated-stops",
	"slow-merger", "results-twice", "rogue-entries",
}

// watchSuite returns the body of each scenario, and a function that requires after a whole suite that its runs have
// used every field. It also fails t if two scenarios make the same run. It does neither if a flag changes the search.
func watchSuite(t *testing.T) (play func(*scenarios.Scenario) func(*check.Run), requireAll func()) {
	isChanged := need.Of(true, false)
	flag.Visit(func(f *flag.Flag) {
		isChanged = isChanged || strings.HasPrefix(f.Name, "sim.") && f.Name != "sim.out" && f.Name != "sim.shrink"
	})
	if isChanged {
		return watchNothing(t)
	}
	coverage := newCoverage(t)
	var madeBy sync.Map // the scenario of each run, by the hash of its trace
	play = func(sc *scenarios.Scenario) func(*check.Run) {
		return func(r *check.Run) {
			var world *sim.World
			var run *fields.Run
			watched := *sc
			watched.Vary = func(s *scenarios.Stage) {
				world, run = s.World, coverage.Watch(s.World)
				s.WatchLedger(run.Record)
				if sc.Vary != nil {
					sc.Vary(s)
				}
			}
			watched.Play(r)
			run.End(sc.ID)
			first, _ := madeBy.LoadOrStore(world.Hash(), sc.ID)
			assert.Equal(t, first, sc.ID, "two scenarios make the same run")
		}
	}
	return play, func() {
		const rounds = 60
		for round := uint64(0); round < rounds && len(coverage.Missing()) > 0; round++ {
			t.Logf("further runs, because %s", strings.Join(coverage.Missing(), ", and "))
			for _, sc := range scenarios.All() {
				if slices.Contains(reachRareUses, sc.ID) && coverage.MayHelp(sc.ID) && !t.Failed() {
					seeds := min(max(16, moreSeeds[sc.ID]/3), 100)
					o := simtest.Options{Scenario: sc.ID, Base: 2 + round, Seeds: seeds, TwinEvery: -1}
					simtest.CheckWith(t, o, play(sc))
				}
			}
		}
		assert.Empty(t, coverage.Missing(), "extend a generator, or list the field in unreachable with its reason")
		assert.Empty(t, coverage.Refuted(), "remove the field from unreachable")
	}
}

func newCoverage(t *testing.T) *fields.Coverage {
	need.Program(t, "go")
	loaded, err := packages.Load(&packages.Config{Mode: packages.LoadSyntax}, "../core/...", "../internal/corelib/...")
	require.NoError(t, err)
	require.Zero(t, packages.PrintErrors(loaded))
	loaded = slices.DeleteFunc(loaded, func(p *packages.Package) bool {
		return slices.Contains([]string{"wire", "rpcgrpc", "rpchttp", "memory"}, p.Name) // no role has their messages
	})
	coverage := fields.NewCoverage(fields.Read(loaded, encodedMessages), wireProtocol())
	for _, u := range unreachable {
		for name := range strings.FieldsSeq(u.names) {
			assert.True(t, coverage.Excuse(name, u.uses), "%s needs no excuse that %s", name, u.reason)
		}
	}
	return coverage
}

// encodedMessages has the fields of bytes that hold a message.
var encodedMessages = map[string]string{
	"store.state.encoded": "job.Job", "accounting.Accounting.collector": "stats.collectorState",
	"stats.collectorState.streams": "stats.streamList", "stats.collectorState.holds": "stats.windowList",
}

func wireProtocol() fields.Protocol {
	const p = "protocol."
	call := func(request, response string) fields.Method {
		return fields.Method{Request: p + request, Response: p + response}
	}
	order := func(request, response string) fields.Method {
		return fields.Method{Request: p + request, Response: p + response, IsOrder: true}
	}
	poll := func(request, response string) fields.Method {
		return fields.Method{Request: p + request, Response: p + response, HasOrders: true}
	}
	return fields.Protocol{
		Frame: "rpc.frame",
		Records: map[string]string{
			"^gate": "store.Gate", "^key/": "store.Key", "^manager/": "store.Leader", "/plan": "job.Plan",
			"/state": "store.state", "/push/": p + "Push",
		},
		Methods: map[string]fields.Method{
			protocol.MethodSubmit:           call("Submit", "Submitted"),
			protocol.MethodSubscribe:        call("Subscribe", "Subscribed"),
			protocol.MethodStatus:           call("StatusRequest", "JobStatus"),
			protocol.MethodList:             call("ListRequest", "JobList"),
			protocol.MethodCancel:           call("Cancel", "Cancelling"),
			protocol.MethodChange:           call("Change", "Changed"),
			protocol.MethodKept:             call("KeptRequest", "KeptList"),
			protocol.MethodPush:             call("PushBatch", "PushTaken"),
			protocol.MethodKeptFile:         call("KeptFileRequest", "KeptFile"),
			protocol.MethodManagerRegister:  poll("ManagerHello", "GateHello"),
			protocol.MethodManagerHeartbeat: poll("ManagerHeartbeat", "GateHello"),
			protocol.MethodRelay:            call("Relay", "Taken"),
			protocol.MethodStreamClose:      poll("CloseStream", "StreamClosed"),
			protocol.MethodStreamRefused:    call("Refused", "Taken"),
			protocol.MethodNextAttempt:      poll("NextAttempt", "NextOpened"),
			protocol.MethodResult:           call("Result", "Taken"),
			protocol.MethodDispatch:         order("Dispatch", "Split"),
			protocol.MethodOpen:             order("Open", "Taken"),
			protocol.MethodGateMarks:        order("Marks", "Taken"),
			protocol.MethodAdopt:            order("Adopt", "Taken"),
			protocol.MethodExtend:           order("Extend", "Taken"),
			protocol.MethodJobEnd:           order("JobEnd", "Taken"),
			protocol.MethodWorkerRegister:   poll("WorkerHello", "ManagerReply"),
			protocol.MethodWorkerHeartbeat:  poll("WorkerHeartbeat", "ManagerReply"),
			protocol.MethodReport:           call("Report", "Taken"),
			protocol.MethodAttemptEnded:     call("Ended", "Taken"),
			protocol.MethodAttemptRefused:   call("Refused", "Taken"),
			protocol.MethodRun:              order("Run", "Running"),
			protocol.MethodStop:             order("Stop", "Taken"),
			protocol.MethodAttemptExtend:    order("Extend", "Taken"),
			protocol.MethodWorkerMarks:      order("Marks", "Taken"),

			"manager.stops": {Request: "stops.Request", Response: "stops.Reply", HasOrders: true},
			"worker.stops":  {Request: "stops.List", IsOrder: true},
			"rpc.preload":   {Request: "rpc.piece", Response: "rpc.receipt"},
		},
	}
}
