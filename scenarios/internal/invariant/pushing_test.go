package invariant

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Under the backpressure level REJECT a gate must hold back a job's windows, and after the level has fallen it must
// push them soon. In the cases, "out" means pushed to the client, and at(s, node, facts...) records facts at second s.
func TestNoPushUnderRejectJudgesByTheLevelInForce(t *testing.T) {
	rises := fact.Level{Job: "j1", From: backpressure.None, To: backpressure.Reject}
	falls := fact.Level{Job: "j1", From: backpressure.Reject, To: backpressure.None}
	held := fact.PushHeld{Job: "j1", Windows: 2}
	push := fact.PushStarted{Job: "j1", Number: 3, Windows: 2, Periodic: true}
	flush := fact.PushStarted{Job: "j1", Number: 3, Windows: 2}
	few := fact.PushStarted{Job: "j1", Number: 3, Windows: 1, Periodic: true}
	listed := fact.PushListed{Job: "j1"} // windows have closed, and are to be pushed
	evicted := fact.WindowsEvicted{Job: "j1", Count: 1, Through: 7}
	timedTests{
		{"held, and out when it falls", []action{
			at(1, "g1", rises, held), at(3, "g1", falls), at(3.4, "g1", push),
		}, ""},
		{"the last flush is never held", []action{at(1, "g1", rises, flush)}, ""},
		{"pushed under REJECT", []action{at(1, "g1", rises), at(1.1, "g1", push)}, "started under REJECT"},
		{"held without need", []action{at(1, "g1", held)}, "only REJECT holds"},
		{"falls from a level that it never had", []action{at(1, "g1", falls)}, "but it was NONE"},
		{"not all goes out", []action{at(1, "g1", rises, held, falls, few)}, "2 were held"},
		{"one of two was evicted", []action{at(1, "g1", rises, held, falls, evicted, few)}, ""},
		{"the listed one was evicted", []action{at(1, "g1", listed, evicted), runUntil(2)}, ""},
		{"one window is not evicted", []action{at(1, "g1", listed, evicted, listed), runUntil(2)}, "are not out after"},
		{"out too late", []action{at(1, "g1", rises, held, falls), at(2, "g1", push)}, "are not out after"},
		{"never out", []action{at(1, "g1", rises, held, falls), runUntil(2)}, "are not out after"},
		{"REJECT returns before the push is due", []action{
			at(1, "g1", rises, held, falls), at(1.2, "g1", rises), runUntil(3),
		}, ""},
		{"closed, and never out", []action{
			at(1, "g1", fact.PushListed{Job: "j1"}), runUntil(2),
		}, "are not out after"},
	}.test(t, newNoPushUnderReject)
}

func TestOverTCPTheLevelMayChangeBetweenAPushAndItsFact(t *testing.T) {
	overTCP := newNoPushUnderReject(NewAudit(nil))
	for _, event := range []core.Event{
		fact.PushHeld{Job: "j1", Windows: 2},
		fact.Level{Job: "j1", From: backpressure.None, To: backpressure.Reject},
		fact.PushStarted{Job: "j1", Number: 3, Windows: 2, Periodic: true},
	} {
		require.NoError(t, overTCP.Observe(check.Observation{Node: "g1", Event: event}))
	}
}

// expects announces that a client will resume a job after a given push, and follows records that it does so. by(node,
// time, facts...) is a history in which a node records facts.
func TestClientOrderKeepsTwoClientsOfAJobApart(t *testing.T) {
	expects := func(node string, after uint64) history {
		return history{func(a *Audit, _ func(check.Observation)) {
			c := new(client.Client)
			a.clients[c] = node
			a.ExpectResume(c, "j1", after)
		}}
	}
	follows := func(node string, after uint64) history { return by(node, 0, fact.Followed{Job: "j1", After: after}) }
	historyTests{
		{"each after its push", []history{expects("c1", 3), expects("c2", 0), follows("c1", 3), follows("c2", 0)}, ""},
		{"only the next session", []history{expects("c1", 3), follows("c1", 3), follows("c1", 0)}, ""},
		{"after another push", []history{expects("c1", 3), expects("c2", 0), follows("c1", 0)}, "after push 3"},
	}.test(t, newClientOrder)
}

// The invariant compares the pushes that a client receives, and hands over to its callbacks, with the pushes that the
// gate has numbered. A gap announces omitted pushes; a hole is an omission that was not announced.
func TestClientOrderChecksEveryPartyAgainstTheGatesNumbers(t *testing.T) {
	// said is a push that the gate makes, and came is its arrival at the client.
	said := func(n, digest uint64) fact.Pushed {
		return fact.Pushed{Job: "j1", Number: n, Digest: digest, Windows: 1, Status: true, Totals: ok(n)}
	}
	came := func(n, digest uint64) fact.PushIn {
		return fact.PushIn{Job: "j1", From: n, Number: n, Digest: digest}
	}
	three := by("g1", 0, said(1, 11), said(2, 12), said(3, 13))
	status := by("g1", 0, fact.Pushed{Job: "j1", Number: 4, Digest: 14})
	follows := by("c1", 0, fact.Followed{Job: "j1"}, fact.Subscribed{Job: "j1", Subscription: "s"})
	all := by("c1", 0, came(1, 11), came(2, 12), came(3, 13))
	handed := func(from, to uint64) history {
		return by("c1", 0, fact.HandedOver{Job: "j1", Subscription: "s", From: from, Number: to})
	}
	lost := func(n uint64) history {
		return by("c1", 0, fact.PushesDropped{Job: "j1", Subscription: "s", From: n, To: n})
	}
	gap := by("c1", 0, fact.PushIn{Job: "j1", From: 1, Number: 2, Gap: true}, came(3, 13))
	fell := said(2, 12) // a push whose totals have decreased
	fell.Totals = ok(0)
	learnt := fact.Learned{Job: "j1", State: protocol.JobCompleted, Revision: 1}
	historyTests{
		{"in order", []history{three, follows, all, handed(1, 1), handed(2, 2), handed(3, 3)}, ""},
		{"a gap from the gate", []history{three, follows, gap, handed(1, 2), handed(3, 3)}, ""},
		{"a gap from the queue", []history{
			three, follows, all, lost(1), lost(2), handed(1, 2), handed(3, 3),
		}, ""},
		{"a number left out by the gate", []history{by("g1", 0, said(1, 11), said(3, 13))}, "after push 1"},
		{"totals fall", []history{by("g1", 0, said(1, 11), fell)}, "an earlier one said"},
		{"another content", []history{three, follows, by("c1", 0, came(1, 12))}, "gave the number to"},
		{"a number that nobody gave", []history{
			three, follows, by("c1", 0, came(4, 14)),
		}, "the gate has made 3"},
		{"the client accepts a hole", []history{three, follows, by("c1", 0, came(1, 11), came(3, 13))}, "came after 1"},
		{"a push arrives twice", []history{three, follows, by("c1", 0, came(1, 11), came(1, 11))}, "came after 1"},
		{"a hole handed over", []history{three, follows, all, handed(1, 1), handed(3, 3)}, "it had 1"},
		{"one handed over twice", []history{three, follows, all, handed(1, 1), handed(1, 1)}, "it had 1"},
		{"a gap covers an undropped push", []history{three, follows, all, lost(1), handed(1, 2)}, "it was not"},
		{"status dropped", []history{
			three, status, follows, all, by("c1", 0, came(4, 14)), lost(4),
		}, "it has no windows"},
		{"a window twice at one revision", []history{
			by("g1", 0, windowTaken(7, 1, 5), windowTaken(7, 1, 5)),
		}, "at revision 1 after 1"},
		{"a result twice at one revision", []history{
			follows, by("c1", 0, learnt, learnt),
		}, "revision 1 after 1"},
	}.test(t, newClientOrder)
}

// Each subscription's callback must run in its own task, soon after a push arrives, and without waiting for another
// subscription's callback. in(task, action) runs an action in the named task.
func TestCallbackIsolationFollowsTasksCausesAndTime(t *testing.T) {
	const one, two = "subscription/j1/one", "subscription/j1/two"
	follows := at(1, "c1", fact.Followed{Job: "j1"},
		fact.Subscribed{Job: "j1", Subscription: "one"}, fact.Subscribed{Job: "j1", Subscription: "two"})
	came := func(n uint64) fact.PushIn { return fact.PushIn{Job: "j1", From: n, Number: n} }
	arrives := func(seconds float64, n uint64) action { return in("client", at(seconds, "c1", came(n))) }
	calls := func(name string, n uint64) fact.HandedOver {
		return fact.HandedOver{Job: "j1", Subscription: name, From: n, Number: n}
	}
	ends := func(name string) fact.CallbackEnded { return fact.CallbackEnded{Job: "j1", Subscription: name} }
	slow := in(one, action{2100 * time.Millisecond, "c1", func(env core.Env) {
		env.Note(calls("one", 1))
		env.Note(ends("one"))
		env.Note(calls("one", 2))
		_ = env.Sleep(env.Context(), 100*time.Millisecond)
		env.Go(two, func() { env.Note(calls("two", 1)) })
	}})
	timedTests{
		{"each in its task, at once", []action{
			follows, arrives(2, 1), in(one, at(2.1, "c1", calls("one", 1), ends("one"))),
			in(two, at(2.2, "c1", calls("two", 1))),
		}, ""},
		{"one sleeps for ever", []action{
			follows, arrives(2, 1), in(one, at(2.1, "c1", calls("one", 1))),
			in(two, at(2.2, "c1", calls("two", 1))), runUntil(9),
		}, ""},
		{"one task for two", []action{
			follows, arrives(2, 1), in(one, at(2.1, "c1", calls("one", 1), ends("one"), calls("two", 1))),
		}, "one task calls"},
		{"in the receive path", []action{
			follows, arrives(2, 1), in("client", at(2.1, "c1", calls("one", 1), ends("one"))),
			arrives(2.2, 2),
		}, "taken in by the task that calls one"},
		{"one's callback among the causes of another's", []action{
			follows, arrives(2, 1), arrives(2.01, 2), slow, runUntil(3),
		}, "among the causes"},
		{"handed over late", []action{
			follows, arrives(2, 1), in(one, at(2.1, "c1", calls("one", 1))),
			in(two, at(2.5, "c1", calls("two", 1))),
		}, "waits for two"},
		{"never handed over", []action{
			follows, arrives(2, 1), in(one, at(2.1, "c1", calls("one", 1))), runUntil(3),
		}, "waits for two"},
		{"to a session that has failed", []action{
			follows, at(1.5, "c1", fact.Unfollowed{Job: "j1", Open: true}), arrives(2, 1),
			in(one, at(2.1, "c1", calls("one", 1))), in(two, at(2.1, "c1", calls("two", 1))),
		}, ""},
		{"handed over what never came", []action{
			follows, in(one, at(2.1, "c1", calls("one", 1))),
		}, "did not arrive"},
	}.test(t, newCallbackIsolation)
}
