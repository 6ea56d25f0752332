package envtest

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// senderChecks returns the checks of core.Message.Sender: the address by which a reply reaches the sender of a message,
// even if another node has the same name.
func senderChecks() []check {
	return []check{
		{name: "AnswerToSenderReachesTheRequester", needs: []Ability{CanShareName}, script: answerToSender},
		{name: "NameLeadsToTheNewestOfItsNodes", needs: []Ability{CanShareName}, script: nameLeadsToNewest},
		{name: "SenderSurvivesAReconnect", needs: []Ability{CanShareName, CanCut}, script: senderSurvivesReconnect},
		{name: "SenderThatIsGoneIsUnreachable", needs: []Ability{CanShareName, CanCrash}, script: senderGone},
	}
}

// sameName returns a script with a server and two nodes of the name "twin", which connect one after the other. The
// parameters are the bodies of the server, the first twin and the second twin. They begin after the server has
// responded to both twins. The server's body receives the sender addresses of their first messages.
func (k *kit) sameName(
	server func(env core.Env, e core.Endpoint, earlier, newer core.Address),
	earlier, newer func(env core.Env, e core.Endpoint, server core.Address),
) []Node {
	listening, earlierReady, newerReady := new(sharedLatch), new(sharedLatch), new(sharedLatch)
	var address core.Address
	node := func(name string, begin *sharedLatch, body func(core.Env, core.Endpoint, core.Address)) Node {
		return Node{Name: name, PeerName: "twin", Body: func(env core.Env) {
			endpoint := k.listen(env)
			begin.wait(env)
			to := k.Via(name, "server", address) // the address at which this node reaches the server
			k.mustBe(endpoint.Send(background(), to, text(name)), nil, "first send")
			k.receive(endpoint, name)
			newerReady.wait(env)
			body(env, endpoint, to)
		}}
	}
	return []Node{
		{Name: "server", Body: func(env core.Env) {
			endpoint := k.listen(env)
			address = endpoint.Addr()
			greet := func(begin *sharedLatch, name string) core.Address {
				begin.open()
				sender := k.receive(endpoint, name)
				k.mustBe(endpoint.Send(background(), sender, text(name)), nil, "first answer")
				return sender
			}
			earlierSender := greet(listening, "earlier")
			newerSender := greet(earlierReady, "newer")
			newerReady.open()
			server(env, endpoint, earlierSender, newerSender)
		}},
		node("earlier", listening, earlier),
		node("newer", earlierReady, newer),
	}
}

func text(s string) core.Message { return core.Message{Class: core.Normal, Body: []byte(s)} }

// receive takes one message, which must contain want, and returns its sender.
func (k *kit) receive(e core.Endpoint, want string) core.Address {
	k.Helper()
	_, m, err := e.Recv(background())
	k.mustBe(err, nil, "recv")
	k.must(string(m.Body) == want, "got %q, want %q", m.Body, want)
	return m.Sender
}

// expect returns the body of a node that receives one message.
func (k *kit) expect(want string) func(core.Env, core.Endpoint, core.Address) {
	return func(_ core.Env, e core.Endpoint, _ core.Address) { k.receive(e, want) }
}

// answerToSender checks that each reply reaches the twin that has asked. Both twins send requests at the same time,
// each with its own text.
func answerToSender(k *kit) []Node {
	const rounds = 50
	send := func(question string) func(core.Env, core.Endpoint, core.Address) {
		return func(_ core.Env, e core.Endpoint, server core.Address) {
			for range rounds {
				k.mustBe(e.Send(background(), server, text(question)), nil, "send")
				k.receive(e, question)
			}
		}
	}
	return k.sameName(
		func(_ core.Env, e core.Endpoint, _, _ core.Address) {
			for range 2 * rounds {
				from, m, err := e.Recv(background())
				k.mustBe(err, nil, "recv")
				k.must(from == "twin", "the sender's name is %s, want twin", from)
				k.mustBe(e.Send(background(), m.Sender, m), nil, "send to the sender")
			}
		},
		send("from the earlier"), send("from the newer"))
}

// nameLeadsToNewest checks that a message to the shared name reaches the twin that has connected last.
func nameLeadsToNewest(k *kit) []Node {
	return k.sameName(
		func(_ core.Env, e core.Endpoint, earlier, newer core.Address) {
			k.mustBe(e.Send(background(), "twin", text("to the name")), nil, "send to the name")
			k.mustBe(e.Send(background(), earlier, text("to the earlier")), nil, "send to the earlier")
			k.mustBe(e.Send(background(), newer, text("to the newer")), nil, "send to the newer")
		},
		k.expect("to the earlier"),
		func(env core.Env, e core.Endpoint, server core.Address) {
			k.receive(e, "to the name")
			k.receive(e, "to the newer")
		})
}

// senderSurvivesReconnect checks that a node that reconnects keeps its sender address, and does not become the newest
// node of its name.
func senderSurvivesReconnect(k *kit) []Node {
	reconnected := new(sharedLatch)
	return k.sameName(
		func(env core.Env, e core.Endpoint, earlier, _ core.Address) {
			env.Go("server", func() {
				for {
					sender := k.receive(e, "after the cut") // repeated until it gets a response
					k.must(sender == earlier, "a reconnect has changed the sender from %s to %s", earlier, sender)
					_ = e.Send(background(), sender, text("after the cut"))
				}
			})
			reconnected.wait(env)
			k.mustBe(e.Send(background(), "twin", text("to the name")), nil, "send to the name")
		},
		func(env core.Env, e core.Endpoint, server core.Address) {
			k.Cut(env, "earlier", "server")
			k.request(env, e, server, "after the cut")
			reconnected.open()
		},
		k.expect("to the name"))
}

// request sends a question until a response with the same text arrives.
func (k *kit) request(env core.Env, e core.Endpoint, to core.Address, question string) {
	k.Helper()
	for range 1000 {
		k.sendOnce(env, e, to, text(question))
		ctx, cancel := env.WithTimeout(background(), 20*time.Millisecond)
		_, m, err := e.Recv(ctx)
		cancel()
		if err == nil && string(m.Body) == question {
			return
		}
	}
	k.must(false, "%q was never answered", question)
}

// senderGone checks that messages for a node that has ended do not reach another node of the same name.
func senderGone(k *kit) []Node {
	return k.sameName(
		func(env core.Env, e core.Endpoint, earlier, _ core.Address) {
			k.Crash(env, "earlier")
			k.mustBecomeUnreachable(env, e, earlier)
			k.mustBe(e.Send(background(), "twin", text("to the name")), nil, "send to the name")
		},
		func(_ core.Env, e core.Endpoint, _ core.Address) { _, _, _ = e.Recv(background()) },
		k.expect("to the name"))
}
