package gate

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// The tests of this file run a gate with a ledger on a simulated disk. The fixture stage (node_test.go) acts as its
// manager and its client: s.job submits a job and waits until it runs, s.end completes a workflow, and s.state reports
// the end of a workflow in a given state. The argument of s.register is the boot id of the manager's process.
// Faults.Full is a rate per 1,000 writes, so 1000 makes every write fail.
func TestAGateThatCannotWriteTakesNoJobsUntilItCan(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, nil, func(s *stage) {
			running := s.job()
			disk.Faults.Full = 1000
			_, err := call[protocol.StreamClosed](s, protocol.MethodStreamClose, s.closeRequest(running.Job, "wf"))
			require.Error(r, err, "the close is not answered before it is stored")
			s.sleep(time.Second)
			_, err = call[protocol.Cancelling](s, protocol.MethodCancel, &protocol.Cancel{Job: running.Job})
			require.ErrorContains(r, err, "the gate cannot write its ledger: "+ledger.ErrFull.Error())
			_, err = call[protocol.JobStatus](s, protocol.MethodStatus, &protocol.StatusRequest{Job: running.Job})
			require.ErrorIs(r, err, rpc.Busy)
			spec := goodJob()
			_, err = call[protocol.Submitted](s, protocol.MethodSubmit, &protocol.Submit{Key: "late", Spec: spec})
			require.ErrorIs(r, err, rpc.Busy)
			require.ErrorContains(r, err, ledger.ErrFull.Error())
			disk.Faults.Full = 0
			s.sleep(2 * time.Second)
			_, err = call[protocol.Submitted](s, protocol.MethodSubmit, &protocol.Submit{Key: "late", Spec: spec})
			require.NoError(r, err)
		})
	})
}

func TestAGateWithALedgerStopsWithoutCancellingJobs(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScriptOn(r, &memory.Disk{Faults: memory.Faults{Latency: 100 * time.Millisecond}}, nil, func(s *stage) {
			job := s.job()
			s.gate.Stop()
			s.sleep(time.Second)
			s.gate.Restart()
			s.sleep(time.Second)
			hello := s.register(7)
			require.Equal(r, []string{job.Job}, hello.Adopt)
			require.Equal(r, job.GateBoot, hello.GateBoot, "managers and clients see the same gate")
			require.Equal(r, protocol.JobRunning, s.status(job.Job).State)
			s.end(job.Job, "wf")
			s.sleep(time.Second)
			require.Equal(r, protocol.JobCompleted, s.status(job.Job).State)
		})
	})
}

// The key is the idempotency key of a submission.
func TestAKeyIsRememberedLongerThanItsJobAcrossRestarts(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		change := func(c *Config) { c.Retention, c.KeyMemory = time.Second, 20*time.Second }
		runScriptOn(r, disk, change, func(s *stage) {
			job := s.job()
			s.end(job.Job, "wf")
			s.sleep(5 * time.Second)
			for key := range disk.Records() {
				require.False(r, strings.HasPrefix(key, "job/"), "%s is left", key)
			}
			s.gate.Restart()
			s.sleep(time.Second)
			spec := goodJob()
			_, err := call[protocol.Submitted](s, protocol.MethodSubmit, &protocol.Submit{Key: "k", Spec: spec})
			require.ErrorIs(r, err, rpc.Conflict, "the key named another specification")
		})
	})
}

func TestALedgerOfALaterFormatIsRefused(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, nil, func(s *stage) {
			l := disk.Open(s.env)
			token, err := l.Claim(s.env.Context())
			require.NoError(r, err)
			later := store.Gate{Format: store.Format + 1}
			require.NoError(r, l.Commit(s.env.Context(), token,
				[]ledger.Change{{Key: "gate", Value: wire.Marshal(&later)}}))
			config := DefaultConfig()
			config.Listen, config.Ledger = "p:2", l
			_, err = New(s.env, config)
			require.ErrorContains(r, err, "its format is 2, and this version reads 1")
		})
	})
}

// The ledger reuses the buffers in which it returns records, so the gate must not keep references to them.
func TestARestartedGateSendsRequestsAsTheyWereSubmitted(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScriptOn(r, &memory.Disk{}, nil, func(s *stage) {
			job := s.submit("k", func(spec *protocol.JobSpec) {
				spec.Workflows[0].Target.Method, spec.Workflows[0].Target.Body = "POST", []byte("two of these")
				addDependents(spec)
			}).Job
			s.gate.Restart()
			s.sleep(time.Second)
			s.register(7)
			s.state(job, "login", protocol.EndCompleted, load.Value{Name: "token", Value: "t1"})
			require.Equal(r, "two of these", string(s.dispatched[len(s.dispatched)-1].Workflow.Target.Body))
		})
	})
}

// When a gate is killed right after a cancellation, its manager may not know of the cancellation, and may still have
// measurements to deliver.
func TestARestartedGateEndsACancelledJobInItsDatacenters(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		returnsLate := check.Draw(r, "the manager returns late", false, true)
		runScriptOn(r, &memory.Disk{}, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
			job := s.job().Job
			s.cancel(job)
			s.gate.Crash()
			s.sleep(2 * DefaultConfig().CancelWait)
			s.jobEnds = nil // the notices of ended jobs that the gate has sent to the manager
			s.gate.Restart()
			s.sleep(time.Second)
			require.Equal(r, protocol.JobCompleting, s.status(job).State)
			if returnsLate {
				s.sleep(2 * DefaultConfig().CancelWait)
			}
			s.register(7)
			s.sleep(2 * DefaultConfig().CancelWait)
			require.NotEmpty(r, s.jobEnds)
			require.Equal(r, protocol.JobCancelled, s.status(job).State)
		})
	})
}

// stored returns the state that the ledger has of a job.
func (s *stage) stored(disk *memory.Disk, job string) protocol.JobState {
	jobs, err := Inspect(recordsOf{records: disk.Records()})
	require.NoError(s.run, err)
	return jobs[slices.IndexFunc(jobs, func(j StoredJob) bool { return j.ID == job })].State
}

// recordsOf is a ledger that can be read without waiting.
type recordsOf struct {
	ledger.Ledger
	records map[string]string
}

func (l recordsOf) Read(_ context.Context, each func(string, []byte) error) (err error) {
	for _, key := range slices.Sorted(maps.Keys(l.records)) {
		err = errors.Join(err, each(key, []byte(l.records[key])))
	}
	return err
}

// A target becomes free for the next job only when the ledger has the end of the job that used it. Otherwise a gate
// that is restarted in between would continue the ended job, at a target that another job is using by then.
func TestATargetIsFreeOnlyWhenTheLedgerHasTheEndOfItsJob(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{Faults: memory.Faults{Latency: 100 * time.Millisecond}}
		runScriptOn(r, disk, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
			freed := 0
			s.observe = func(event any) {
				if f, ok := event.(fact.TargetFreed); ok {
					freed++
					require.Equal(r, protocol.JobCompleted, s.stored(disk, f.Job))
				}
			}
			s.end(s.job().Job, "wf")
			s.sleep(time.Second)
			require.Equal(r, 1, freed)
		})
	})
}

// pushesOn returns the number of a job's push records on the disk.
func pushesOn(disk *memory.Disk, job string) (n int) {
	for key := range disk.Records() {
		if strings.HasPrefix(key, "job/"+job+"/push/") {
			n++
		}
	}
	return n
}

// The job's state record names the checkpoint from which a restarted gate continues. It must be written even if only a
// push was added, as here for a job that has moved up in the queue.
func TestARestartedGateContinuesFromTheLastCheckpoint(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
			pushes, saved, restored := map[string]int{}, map[string]uint64{}, map[string]uint64{}
			s.observe = func(event any) {
				switch f := event.(type) {
				case fact.Saved:
					if n := pushesOn(disk, f.Job); n > pushes[f.Job] {
						pushes[f.Job], saved[f.Job] = n, f.Number
					}
				case fact.Restored:
					restored[f.Job] = f.Number
				}
			}
			s.job()
			second := s.submit("second", func(*protocol.JobSpec) {}).Job
			third := s.submit("third", func(*protocol.JobSpec) {}).Job
			require.Equal(r, uint32(2), s.status(third).Place) // the position in the queue
			s.cancel(second)
			s.sleep(2 * time.Second)
			require.Equal(r, uint32(1), s.status(third).Place)
			before := maps.Clone(saved)
			s.gate.Restart()
			s.sleep(time.Second)
			for job, number := range before {
				require.GreaterOrEqual(r, restored[job], number)
			}
		})
	})
}

// Workers ignore a manager whose term is lower than the last term that they have followed.
func TestTheTermsOfADatacenterWithoutJobsGrowAcrossRestarts(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScriptOn(r, &memory.Disk{}, nil, func(s *stage) {
			s.register(7)
			before := s.register(8)
			for range 2 { // the first restart removes what the ledger has of the datacenter
				s.gate.Restart()
				s.sleep(time.Second)
			}
			after := s.register(8)
			require.Equal(r, before.GateBoot, after.GateBoot)
			require.Greater(r, after.Term, before.Term)
		})
	})
}

// Whoever cancels a job wants its load to stop, also when the disk is full.
func TestACancellationThatCannotBeStoredStopsTheLoad(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, nil, func(s *stage) {
			job := s.job().Job
			disk.Faults.Full = 1000
			_, _ = call[protocol.StreamClosed](s, protocol.MethodStreamClose, s.closeRequest(job, "wf"))
			s.sleep(time.Second)
			for range 2 {
				_, err := call[protocol.Cancelling](s, protocol.MethodCancel, &protocol.Cancel{Job: job})
				require.ErrorIs(r, err, core.ErrIndefinite)
				require.ErrorContains(r, err, "is being stopped, but")
				require.ErrorContains(r, err, ledger.ErrFull.Error())
				s.sleep(time.Second)
				require.Len(r, s.jobEnds, 1)
			}
			disk.Faults.Full = 0
			s.sleep(2 * time.Second)
			answer, err := call[protocol.Cancelling](s, protocol.MethodCancel, &protocol.Cancel{Job: job})
			require.NoError(r, err)
			require.True(r, answer.Accepted)
		})
	})
}

func TestACancellationStopsTheLoadWhenItTurnsOutThatItCannotBeStored(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, nil, func(s *stage) {
			job := s.job().Job
			s.sleep(time.Second)
			disk.Faults.Full = 1000
			accepted := false
			s.env.Go("cancel", func() { accepted = s.cancel(job).Accepted })
			s.sleep(time.Second)
			require.Len(r, s.jobEnds, 1)
			require.False(r, accepted, "nothing is promised yet")
			disk.Faults.Full = 0
			s.sleep(2 * time.Second)
			require.True(r, accepted)
		})
	})
}

// A single record that is damaged, or that only another version can read, does not keep other jobs from continuing.
func TestAJobThatCannotBeReadStaysInTheLedgerAndStopsNoOther(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{}
		runScriptOn(r, disk, func(c *Config) { c.Retention, c.KeyMemory = time.Minute, time.Minute }, func(s *stage) {
			bad, good := s.job().Job, s.submit("other", func(*protocol.JobSpec) {}).Job
			s.gate.Crash()
			record := "job/" + bad + check.Draw(r, "damaged is", "/plan", "/state")
			l := disk.Open(s.env)
			token, err := l.Claim(s.env.Context())
			require.NoError(r, err)
			damage := ledger.Change{Key: record, Value: []byte("?"), Delete: check.Draw(r, "it is lost", false, true)}
			require.NoError(r, l.Commit(s.env.Context(), token, []ledger.Change{damage}))
			before := len(disk.Records())
			s.gate.Restart()
			s.sleep(time.Second)
			require.Equal(r, protocol.JobQueued, s.status(good).State)
			_, err = call[protocol.JobStatus](s, protocol.MethodStatus, &protocol.StatusRequest{Job: bad})
			require.ErrorIs(r, err, rpc.Invalid)
			require.ErrorContains(r, err, "job "+bad+" cannot be read from the gate's ledger")
			require.GreaterOrEqual(r, len(disk.Records()), before)
			s.register(7)
			s.sleep(time.Second)
			require.Equal(r, protocol.JobRunning, s.status(good).State)
		})
	})
}

// The job's deadline passes while the gate is down. The job still ends with the results of its datacenters, which they
// can deliver only when the gate is back.
func TestADeadlineThatPassesWithoutAGateLosesNoResult(t *testing.T) {
	for _, c := range []struct {
		name      string
		load      protocol.EndState // how the load ended; unknown: its datacenter does not return
		dependent bool              // another workflow waits for the first
		expected  protocol.JobState
	}{
		{"the load had ended", protocol.EndCompleted, false, protocol.JobCompleted},
		{"another workflow cannot start any more", protocol.EndCompleted, true, protocol.JobPartial},
		{"the deadline stopped the load", protocol.EndStopped, false, protocol.JobTimeout},
		{"the datacenter does not return", protocol.EndUnknown, false, protocol.JobTimeout},
	} {
		t.Run(c.name, func(t *testing.T) {
			simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
				runScriptOn(r, &memory.Disk{}, func(c *Config) { c.Retention = time.Minute }, func(s *stage) {
					job := s.submit("k", func(spec *protocol.JobSpec) {
						spec.Deadline, spec.ResultWait = 10*time.Second, 5*time.Second
						if c.dependent {
							next := spec.Workflows[0]
							next.Name, next.After = "next", []string{"wf"}
							spec.Workflows = append(spec.Workflows, next)
						}
					}).Job
					s.gate.Crash()
					s.sleep(20 * time.Second)
					s.gate.Restart()
					s.sleep(time.Second)
					require.Equal(r, protocol.JobRunning, s.status(job).State)
					if c.load == protocol.EndUnknown {
						s.sleep(5 * time.Second)
					} else {
						s.register(7)
						s.state(job, "wf", c.load)
					}
					require.Equal(r, c.expected, s.status(job).State, s.status(job).Message)
					require.Len(r, s.dispatched, 1, "nothing starts after the deadline")
				})
			})
		})
	}
}

// Every request about a job whose retention time has ended gets a reply, even a request that arrives while the job is
// being removed from the ledger.
func TestEveryRequestAboutAJobThatIsForgottenIsAnswered(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		disk := &memory.Disk{Faults: memory.Faults{Latency: 300 * time.Millisecond}}
		runScriptOn(r, disk, nil, func(s *stage) {
			job := s.job().Job
			s.end(job, "wf")
			for known := true; known; {
				_, err := call[protocol.JobStatus](s, protocol.MethodStatus, &protocol.StatusRequest{Job: job})
				known = err == nil
				if !known {
					require.ErrorIs(r, err, rpc.NotFound)
				}
				_, err = call[protocol.Cancelling](s, protocol.MethodCancel, &protocol.Cancel{Job: job})
				if err != nil {
					require.ErrorIs(r, err, rpc.NotFound)
				}
			}
		})
	})
}

func TestAJobForAllDatacentersWaitsForTheDatacentersInTheLedger(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		returns := check.Draw(r, "the second datacenter returns", true, false)
		runScriptOn(r, &memory.Disk{}, nil, func(s *stage) {
			second := hello("second", 7)
			registerSecond := func() {
				_, err := call[protocol.GateHello](s, protocol.MethodManagerRegister, &second)
				require.NoError(r, err)
			}
			s.register(7)
			registerSecond()
			s.gate.Restart()
			s.sleep(time.Second)
			s.register(7)
			submit := &protocol.Submit{Key: "k", Spec: goodJob()}
			submit.Spec.Datacenters = nil
			_, err := call[protocol.Submitted](s, protocol.MethodSubmit, submit)
			require.ErrorIs(r, err, rpc.Busy)
			datacenters := uint64(1)
			if returns {
				registerSecond()
				datacenters = 2
			} else {
				waited := time.Second
				for range 8 { // A client makes up to ten attempts.
					if busy, ok := errors.AsType[*rpc.RemoteError](err); ok {
						s.sleep(busy.RetryAfter)
						waited += busy.RetryAfter
						s.register(7)
						_, err = call[protocol.Submitted](s, protocol.MethodSubmit, submit)
					}
				}
				require.Greater(r, waited, 7*time.Second, "a manager needs 7 s to replace a dead connection")
			}
			_, err = call[protocol.Submitted](s, protocol.MethodSubmit, submit)
			require.NoError(r, err)
			s.sleep(time.Second)
			all := submit.Spec.Workflows[0].Plan.Arrivals()
			require.Equal(r, all/datacenters, s.dispatched[0].Workflow.Plan.Arrivals())
		})
	})
}

func TestARestartedGateKnowsWhichManagerLeads(t *testing.T) {
	simtest.CheckWith(t, fewSeeds, func(r *check.Run) {
		runScriptOn(r, &memory.Disk{}, nil, func(s *stage) {
			// place identifies the manager's machine and address.
			registerAt := func(place string, boot uint64) protocol.GateHello {
				hello, err := call[protocol.GateHello](s, protocol.MethodManagerRegister, &protocol.ManagerHello{
					Datacenter: "dc", Boot: boot, Cores: 4, Edition: protocol.Edition, Place: place,
				})
				require.NoError(r, err)
				return hello
			}
			registerAt("first", 1)
			spec := goodJob()
			spec.Datacenters = []string{"dc"}
			_, err := call[protocol.Submitted](s, protocol.MethodSubmit, &protocol.Submit{Key: "k", Spec: spec})
			require.NoError(r, err)
			s.sleep(time.Second)
			s.gate.Restart()
			s.sleep(time.Second)
			require.True(r, registerAt("second", 2).Standby, "the first manager may still serve its workers")
			require.False(r, registerAt("first", 1).Standby)
		})
	})
}
