package envtest

import (
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// breakChecks returns the checks of what an Env promises when a connection breaks or stalls, or a peer crashes.
func breakChecks() []check {
	return []check{
		{name: "BrokenConnectionLosesATail", needs: []Ability{CanCut}, script: lostTail},
		{name: "StalledConnectionLosesNothing", needs: []Ability{CanStall}, script: stalledConnectionKeepsMessages},
		{name: "CrashedPeerBecomesUnreachable", needs: []Ability{CanCrash}, script: crashedPeer},
	}
}

// sentClasses lists the priority classes in which lostTail sends its messages, in turn.
var sentClasses = [...]core.Class{core.Critical, core.Low}

// lostTail checks that a broken connection loses only its tail, the last messages that were sent on it. It cuts the
// connection several times while numbered messages are sent. Messages must arrive in order and never twice. After a
// definite error, which says that the message was not sent, the number is sent again, and must arrive once. Each cut,
// and each indefinite error, may cause at most one gap in the numbers of a class.
func lostTail(k *kit) []Node {
	const each, cuts = 400, 4
	complete := new(sharedLatch)
	gaps, indefinite := [core.ClassCount]int{}, 0
	return k.twoNodes(
		func(env core.Env, e core.Endpoint, b core.Address) {
			for n := range each {
				if n%(each/(cuts+1)) == each/(cuts+1)-1 && n < each-1 {
					k.Cut(env, "a", "b")
				}
				for _, class := range sentClasses {
					indefinite += k.sendOnce(env, e, b, numbered(class, n))
				}
			}
			k.finish(env, e, b, each)
			for _, class := range sentClasses {
				bound := cuts + indefinite
				k.must(gaps[class] <= bound, "%v has %d gaps after %d breaks", class, gaps[class], bound)
			}
			complete.open()
		},
		func(env core.Env, e core.Endpoint) {
			env.Go("receiver", func() { k.receiveTails(e, each, &gaps) })
			complete.wait(env)
		})
}

// sendOnce sends until the message may have arrived: it repeats a send only after a definite error. It returns 1 if the
// last send had an indefinite error, and otherwise 0.
func (k *kit) sendOnce(env core.Env, e core.Endpoint, to core.Address, m core.Message) (indefinite int) {
	k.Helper()
	for range 100_000 { // a message on a slow link may take a minute, and later messages wait behind it
		err := e.Send(background(), to, m)
		if err == nil {
			return 0
		}
		if !k.isDefinite(err) {
			return 1
		}
		k.must(errors.Is(err, core.ErrUnreachable) || errors.Is(err, core.ErrQueueFull), "send: %v", err)
		k.mustBe(env.Sleep(background(), time.Millisecond), nil, "sleep between tries")
	}
	k.must(false, "the peer stayed out of reach")
	return 0
}

// finish sends the end message of each class until it gets a response.
func (k *kit) finish(env core.Env, e core.Endpoint, to core.Address, end int) {
	k.Helper()
	for range 1000 {
		for _, class := range sentClasses {
			k.sendOnce(env, e, to, numbered(class, end))
		}
		ctx, cancel := env.WithTimeout(background(), 100*time.Millisecond)
		_, _, err := e.Recv(ctx)
		cancel()
		if err == nil {
			return
		}
	}
	k.must(false, "the end was never answered")
}

// receiveTails counts the gaps of each class. Once it has the end messages of all classes, it responds to every
// message.
func (k *kit) receiveTails(e core.Endpoint, end int, gaps *[core.ClassCount]int) {
	var next [core.ClassCount]int
	for {
		from, m, err := e.Recv(background())
		k.mustBe(err, nil, "recv")
		n := k.number(m)
		again := n == end && next[m.Class] > end // only the end message is sent repeatedly
		k.must(n >= next[m.Class] || again, "%v %d came after %d", m.Class, n, next[m.Class]-1)
		if n > next[m.Class] {
			gaps[m.Class]++
		}
		next[m.Class] = n + 1
		complete := true
		for _, class := range sentClasses {
			complete = complete && next[class] > end
		}
		if complete {
			// If this response is lost, the peer sends the end message again.
			_ = e.Send(background(), from, core.Message{})
		}
	}
}

func stalledConnectionKeepsMessages(k *kit) []Node {
	const each = 50
	return k.twoNodes(
		func(env core.Env, e core.Endpoint, b core.Address) {
			for n := range each {
				if n == each/2 {
					k.Stall(env, "a", "b")
				}
				k.mustBe(e.Send(background(), b, numbered(core.Normal, n)), nil, "send")
			}
			k.Release(env, "a", "b")
		},
		func(env core.Env, e core.Endpoint) {
			for n := range each {
				_, m, err := e.Recv(background())
				k.mustBe(err, nil, "recv")
				k.must(k.number(m) == n, "got %d, want %d", k.number(m), n)
			}
		})
}

// crashedPeer checks that sends to a crashed node fail eventually. The first messages may be lost silently.
func crashedPeer(k *kit) []Node {
	return k.twoNodes(
		func(env core.Env, e core.Endpoint, b core.Address) {
			k.mustBe(e.Send(background(), b, core.Message{Body: []byte("ping")}), nil, "send")
			_, _, err := e.Recv(background())
			k.mustBe(err, nil, "recv")
			k.Crash(env, "b")
			k.mustBecomeUnreachable(env, e, "b")
		},
		func(env core.Env, e core.Endpoint) {
			k.echo(env, e)
		})
}

// mustBecomeUnreachable sends to a crashed node until a send is refused. Earlier messages are lost.
func (k *kit) mustBecomeUnreachable(env core.Env, e core.Endpoint, to core.Address) {
	k.Helper()
	for range 10_000 {
		ctx, cancel := env.WithTimeout(background(), time.Minute)
		err := e.Send(ctx, to, core.Message{Body: []byte("ping")})
		cancel()
		if err != nil && k.isDefinite(err) {
			k.mustBe(err, core.ErrUnreachable, "send to a crashed node")
			return
		}
		k.mustBe(env.Sleep(background(), time.Millisecond), nil, "sleep between tries")
	}
	k.must(false, "a crashed node stayed within reach")
}
