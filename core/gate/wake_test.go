package gate

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/roletest"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// A queued workflow also polls its datacenters every second, which would hide a missing notification.
//
// The tests of this file use the stage of node_test.go: a gate, and a scripted peer that acts as manager and client.
// runExactScript runs a script once, without delays of tasks. s.register(7) registers the manager with the boot ID 7,
// and s.say sends one entry of a worker's statistics. s.before runs before the client responds to the next pushes. A
// moment is long enough for a few messages to arrive.
func TestAWaitingJobStartsAsSoonAsItCan(t *testing.T) {
	beat := func(s *stage, cores, free uint32) {
		in := &protocol.ManagerHeartbeat{Datacenter: "dc", Boot: 7, Cores: cores, Free: free}
		require.NoError(s.run, s.send(protocol.MethodManagerHeartbeat, in))
	}
	var first string
	for name, c := range map[string]struct {
		block, free func(s *stage) // block sets up what the job waits for, and free ends that wait
		why         string         // a part of the job's status message while it waits
	}{
		"its manager registers": {func(*stage) {}, func(s *stage) { s.register(7) }, "which has no manager"},
		"a worker joins": {func(s *stage) {
			s.register(7)
			beat(s, 0, 0)
		}, func(s *stage) { beat(s, 4, 4) }, "datacenter dc has no workers"},
		"more workers join": {func(s *stage) {
			s.register(7)
			beat(s, 1, 1)
		}, func(s *stage) { beat(s, 2, 1) }, "2 cores are needed at once in datacenter dc, which has 1"},
		"cores become free": {func(s *stage) {
			s.register(7)
			s.noRoom = true
		}, func(s *stage) {
			s.noRoom = false
			beat(s, 4, 4)
		}, "waiting for datacenter dc: no room"},
		"its target becomes free": {func(s *stage) {
			s.register(7)
			in := submission("k")
			in.Key = "first"
			first = s.submitNow(in)
		}, func(s *stage) { s.end(first, "wf") }, "waiting for the job that has its target http://k"},
		"the job before it is cancelled": {func(s *stage) {
			s.register(7)
			s.noRoom = true
			first = s.submitNow(submission("first"))
		}, func(s *stage) {
			s.noRoom = false
			s.cancel(first)
		}, "waiting for those before it"},
	} {
		t.Run(name, func(t *testing.T) {
			runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
				c.block(s)
				job := s.submitNow(submission("k"))
				s.sleep(queuePollInterval / 2)
				require.Equal(r, protocol.JobQueued, s.status(job).State)
				require.Contains(r, s.status(job).Message, c.why)
				require.LessOrEqual(r, len(s.dispatched), 2)
				c.free(s)
				s.sleep(moment)
				require.Equal(r, protocol.JobRunning, s.status(job).State)
				require.Zero(r, s.status(job).Place)
				require.NotContains(r, fmt.Sprint(s.gate.Tasks()), "/start/")
			})
		})
	}
}

func TestOnlyDispatchesWithoutAResponseInARowCountTowardsGivingUp(t *testing.T) {
	change := func(c *Config) { c.DispatchTimeout = time.Second }
	runExactScript(t, inMemory, change, func(r *check.Run, s *stage, _ *memory.Disk) {
		s.register(7)
		s.noRoom, s.dispatchesFail = true, true
		job := s.submitNow(submission("k"))
		for range 2 {
			s.dispatchesLost = 8
			s.sendHeartbeats(maxUnanswered)
			require.Zero(r, s.dispatchesLost)
			require.Equal(r, protocol.JobQueued, s.status(job).State)
		}
	})
}

// A manager's backpressure level applies to its jobs at once. It expires if the manager is silent or is replaced.
func TestALevelAppliesAtOnceAndExpiresWithItsManager(t *testing.T) {
	runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		job := s.job().Job
		s.subscribe(job)
		s.sendEntry(streamIn(job), 1, 0, 3)
		s.notify(protocol.MethodRelay, &protocol.Relay{Datacenter: "dc", Boot: 7, Level: backpressure.Reject + 1})
		require.Equal(r, backpressure.Reject, s.status(job).Level)
		require.Equal(r, backpressure.Reject, s.status(s.submitNow(submission("later"))).Level)
		before := len(s.pushed)
		s.sleep(3*time.Second - 4*moment)
		require.Len(r, s.pushed, before)
		s.sleep(4 * moment)
		require.Len(r, s.pushed, before+1, "the window that REJECT held back is pushed")

		s.notify(protocol.MethodRelay, &protocol.Relay{Datacenter: "dc", Boot: 7, Level: backpressure.Reject})
		s.register(8)
		require.Equal(r, backpressure.None, s.status(job).Level, "a new manager starts without backpressure")
		require.Len(r, roletest.Facts[fact.Level](&s.recorder), 8, "four changes of each job")
	})
}

func TestALevelThatARegistrationRenewsExpiresAgain(t *testing.T) {
	runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		job := s.job().Job
		s.notify(protocol.MethodRelay, &protocol.Relay{Datacenter: "dc", Boot: 7, Level: backpressure.Reject})
		s.sleep(4 * time.Second)
		s.register(7)
		require.Equal(r, backpressure.Reject, s.status(job).Level)
		s.sleep(4 * time.Second)
		require.Equal(r, backpressure.None, s.status(job).Level)
	})
}

// A relay is a manager's message with its workers' entries. Its hints (protocol.Complete) say which windows are
// complete.
func TestARelayIsSplitByJobAndItsHintsCloseWindowsAtOnce(t *testing.T) {
	runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		a, b := s.job().Job, s.submitNow(submission("other"))
		k := stats.DefaultConfig().Index(stats.At(s.env.Wall()))
		entry := func(job string, n uint64) stats.Entry {
			return stats.Entry{
				Stream: streamIn(job), N: n, K: k,
				Delta: stats.Counts{OK: 1}, Cumulative: stats.Counts{OK: n}, Position: n,
			}
		}
		s.notify(protocol.MethodRelay, &protocol.Relay{
			Datacenter: "dc", Boot: 7, Complete: []protocol.Complete{{Job: "gone"}, {Job: b, Through: k}},
			Reports: []protocol.Report{
				{Worker: "w", Incarnation: 9, Entries: []stats.Entry{entry(a, 1), entry(a, 2), entry(b, 1)}},
				{Worker: "w", Incarnation: 9, Entries: []stats.Entry{entry(a, 3)}},
			},
		})
		require.Equal(r, []uint64{3, 1}, []uint64{s.status(a).Totals.OK, s.status(b).Totals.OK})
		require.EqualValues(r, 1, s.status(a).Version, "a job's entries in one relay are merged in one step")
		taken := roletest.Facts[fact.WindowTaken](&s.recorder)
		require.Len(r, taken, 1)
		require.Equal(r, b, taken[0].Job)
	})
}

// A mark (the acknowledgement of entries) waits for the next periodic checkpoint of the ledger. A client's request,
// such as a cancellation, is committed at once.
func TestMarksWaitForTheIntervalOfCheckpointsAndRequestsDoNot(t *testing.T) {
	runExactScript(t, withLedger, nil, func(r *check.Run, s *stage, disk *memory.Disk) {
		job := s.job().Job
		commits := func(f func()) uint64 {
			before, _ := s.underTest.Commits()
			f()
			after, _ := s.underTest.Commits()
			return after - before
		}
		require.Zero(r, commits(func() { s.status(job) }), "nothing has changed")
		require.EqualValues(r, 4, commits(func() {
			for n := range uint64(10) {
				s.sendEntry(streamIn(job), n+1, n, 1) // Each call takes 100 ms.
			}
		}))
		disk.Faults.Latency = time.Millisecond
		s.sleep(2 * time.Second)
		s.sendEntry(streamIn(job), 11, 10, 1)
		asked := s.env.Now()
		s.cancel(job)
		require.Less(r, s.env.Now().Sub(asked), moment)
		_, took := s.underTest.Commits()
		require.Positive(r, took)
	})
}

// A client that subscribes again from an earlier push gets those pushes at once. A client that names a push number
// beyond the newest push still gets the next push.
func TestASubscriptionFromAnEarlierOrAFuturePushMissesNothing(t *testing.T) {
	runExactScript(t, withLedger, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		job := s.job().Job
		s.subscribe(job)
		s.sleep(time.Second)
		all := slices.Clone(s.pushed)
		s.pushed = nil
		s.subscribe(job)
		s.sleep(moment)
		require.Equal(r, all, s.pushed)
		s.pushed = nil
		require.NoError(r, s.send(protocol.MethodSubscribe, &protocol.Subscribe{Job: job, After: 99}))
		s.cancel(job)
		s.sleep(moment)
		require.Equal(r, []uint64{uint64(len(all) + 1)}, s.pushed)

		s.gate.Restart()
		s.sleep(time.Second)
		s.pushed = nil
		s.subscribe(job)
		s.sleep(moment)
		require.Len(r, s.pushed, len(all)+1, "a restarted gate sends what is stored")
	})
}

func TestOnlyPushesThatFailInARowEndASubscription(t *testing.T) {
	runExactScript(t, inMemory, func(c *Config) { c.PushTries = 2 }, func(r *check.Run, s *stage, _ *memory.Disk) {
		job := s.job().Job
		s.before = func() { s.confirmsNoPush = false }
		s.confirmsNoPush = true
		s.subscribe(job)
		for n := range uint64(3) {
			s.sleep(3 * time.Second)
			s.before = func() { s.confirmsNoPush = false }
			s.confirmsNoPush = true
			s.sendEntry(streamIn(job), n+1, n, 1)
		}
		s.sleep(3 * time.Second)
		require.Equal(r, counts{"push_sends_failed": 4}, roletest.Counts(s.underTest.Counters()))
	}, "gate/one-push-a-call")
}

// A job with CancelUnattended is cancelled when no client has been in contact for that long.
func TestEachContactOfAClientKeepsAJobAttended(t *testing.T) {
	in := submission("k")
	in.CancelUnattended, in.Spec.Workflows[0].Plan.Duration = 3*time.Second, time.Minute
	for name, contact := range map[string]func(s *stage, job string, n uint64){
		"it submits it again": func(s *stage, _ string, _ uint64) { s.submitNow(in) },
		"it subscribes": func(s *stage, job string, _ uint64) {
			require.NoError(s.run, s.send(protocol.MethodSubscribe, &protocol.Subscribe{Job: job, After: 99}))
		},
		"it takes a push": func(s *stage, job string, n uint64) {
			if n == 0 {
				s.subscribe(job)
			}
			s.sendEntry(streamIn(job), n+1, n, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
				s.register(7)
				job := s.submitNow(in)
				for n := range uint64(4) {
					contact(s, job, n)
					s.sleep(2 * time.Second)
				}
				require.Equal(r, protocol.JobRunning, s.status(job).State)
				s.sleep(4 * time.Second)
				require.Equal(r, counts{"jobs_unattended": 1}, roletest.Counts(s.underTest.Counters()))
			})
		})
	}
}

func TestAJobIsForgottenAsSoonAsItsLastSubscriberHasEverything(t *testing.T) {
	runExactScript(t, inMemory, func(c *Config) { c.Retention = 0 }, func(r *check.Run, s *stage, _ *memory.Disk) {
		job := s.job().Job
		s.before = func() { s.sleep(time.Second) }
		s.subscribe(job)
		s.end(job, "wf")
		s.sleep(time.Second / 2)
		require.Len(r, s.underTest.States(), 1)
		s.sleep(time.Second/2 + moment)
		require.Empty(r, s.underTest.States())
		require.Equal(r, []fact.Forgotten{{Job: job}}, roletest.Facts[fact.Forgotten](&s.recorder))
	})
}

func TestAGateThatShutsDownWaitsForJobsAndThenForClients(t *testing.T) {
	runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		job := s.job().Job
		s.before = func() { s.sleep(3 * time.Second) }
		s.subscribe(job)
		s.gate.Stop()
		s.sleep(time.Second)
		s.end(job, "wf")
		s.sleep(2500 * time.Millisecond)
		require.Equal(r, []fact.Leaving{
			{Waits: "1 jobs to end, the first is " + job}, {Waits: "clients to take the pushes of job " + job}, {},
		}, roletest.Facts[fact.Leaving](&s.recorder))
		require.NotNil(r, s.finalResult)
	})
}

// To adopt a job, a new manager takes it over from the previous manager of its datacenter.
func TestAManagerAdoptsAJobOnceHoweverOftenItRegisters(t *testing.T) {
	runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		job := s.job().Job
		elsewhere := submission("elsewhere")
		elsewhere.Spec.Datacenters = []string{"far"}
		s.submitNow(elsewhere)
		s.adoptionsLost = 1
		require.Equal(r, []string{job}, s.register(8).Adopt)
		s.sleep(moment)
		require.Zero(r, s.adoptionsLost, "the adoption is sent at once")
		require.Equal(r, []string{job}, s.register(8).Adopt)
		s.sleep(10 * time.Second)
		require.Empty(r, s.register(8).Adopt)
		require.Len(r, s.adopted, 1)
	})
}

// GateHello.Earlier tells a new manager for how long the previous manager may still respond to workers. The gate must
// still know that time after its own restart.
func TestANewManagerLearnsHowLongItsPredecessorMayRespondAfterAGateRestart(t *testing.T) {
	runExactScript(t, withLedger, nil, func(r *check.Run, s *stage, disk *memory.Disk) {
		registerAt := func(place string, boot uint64) protocol.GateHello {
			hello, err := call[protocol.GateHello](s, protocol.MethodManagerRegister, &protocol.ManagerHello{
				Datacenter: "dc", Boot: boot, Cores: 4, Edition: protocol.Edition, Place: place,
				GateTimeout: time.Minute,
			})
			require.NoError(r, err)
			s.term = hello.Term
			return hello
		}
		registerAt("first", 1)
		job := s.submitNow(submission("k"))
		require.True(r, registerAt("second", 2).Standby)
		require.Len(r, s.recorder.Lines("INFO manager registered"), 1)
		s.sleep(10 * time.Second)
		require.InDelta(r, 56*time.Second, registerAt("second", 2).Earlier, float64(5*moment))
		s.gate.Restart()
		s.sleep(time.Second)
		require.InDelta(r, 55*time.Second, registerAt("second", 2).Earlier, float64(time.Second))

		s.end(job, "wf")
		s.sleep(time.Second)
		s.gate.Restart()
		s.sleep(time.Second)
		require.NotContains(r, disk.Records(), "manager/dc", "no job awaits the datacenter")
	})
}

// The gate stores the idempotency key of each submission for Config.KeyMemory.
func TestKeysLeaveTheLedgerWhenTheyExpire(t *testing.T) {
	change := func(c *Config) { c.Retention, c.KeyMemory = time.Second, 10*time.Second }
	for name, expire := range map[string]func(s *stage, second string){
		"at a submission":       func(s *stage, _ string) { s.submitNow(submission("third")) },
		"when a job is removed": func(s *stage, second string) { s.end(second, "wf") },
	} {
		runExactScript(t, withLedger, change, func(r *check.Run, s *stage, disk *memory.Disk) {
			s.end(s.job().Job, "wf")
			second := s.submitNow(submission("second"))
			s.sleep(15 * time.Second)
			require.Contains(r, disk.Records(), "key/k")
			expire(s, second)
			s.sleep(2 * time.Second)
			require.NotContains(r, disk.Records(), "key/k", name)
		})
	}
}

// Only one job at a time may send load to a target. After a restart of the gate, a running job still holds its target,
// and a queued job does not.
func TestARestoredJobKeepsItsTargetOnlyIfItHasBegun(t *testing.T) {
	runExactScript(t, withLedger, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		s.job()
		waits := submission("free")
		waits.Spec.Datacenters = []string{"far"}
		s.submitNow(waits)
		s.gate.Restart()
		s.sleep(time.Second)
		s.register(7)
		stateAt := func(target string) protocol.JobState {
			in := submission(target)
			in.Key = "later " + target
			return s.status(s.submitNow(in)).State
		}
		require.Equal(r, protocol.JobQueued, stateAt("target"))
		require.Equal(r, protocol.JobRunning, stateAt("free"))
	})
}

// A job that has its cores in one datacenter and waits for a second datacenter stays ahead of a more urgent job.
// Otherwise two jobs could each hold the cores that the other job waits for.
func TestAJobThatHasCoresIsNotOvertakenWhileItWaitsForMore(t *testing.T) {
	runExactScript(t, inMemory, nil, func(r *check.Run, s *stage, _ *memory.Disk) {
		s.register(7)
		far := new(hello("far", 7))
		require.NoError(r, s.send(protocol.MethodManagerRegister, far))
		s.noRoomFrom = 2
		both, urgent := submission("both"), submission("urgent")
		both.Spec.Datacenters, urgent.Spec.Priority = []string{"dc", "far"}, 9
		s.submitNow(both)
		require.Equal(r, "waiting for those before it", s.status(s.submitNow(urgent)).Message)
	})
}
