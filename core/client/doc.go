// Package client submits jobs to a gate and follows them to their end, over broken connections.
//
//	client, err := client.New(env, config)
//	env.Go("client", func() { err := client.Run() ... })
//	job, err := client.Submit(ctx, key, spec)      // idempotent by key
//	session := client.FollowWith(job, func(s *client.Session) {
//		s.Subscribe("progress", client.Callbacks{Windows: ...})
//	})
//	result, err := session.Wait(ctx)
//
// A job that somebody else submitted, or this client before it was restarted, is followed by its id, from any
// push on:
//
//	session := client.Attach(id, after)
//	response, err := client.Cancel(ctx, id, reason)  // idempotent; reports whether the job will be CANCELLED
//
// A Session follows one job and takes each of its numbered pushes once and in order; its Books accumulate their
// content. A Subscription passes them to callbacks from a task of its own, through a bounded queue.
//
// Tasks and what they own:
//
//	rpc                    receives pushes, checks their numbers, queues them; never waits or runs a callback
//	session/JOB            subscribes, and again after silence, from the last number
//	subscription/JOB/NAME  calls one subscription's callbacks
//	leave                  ends the sessions when the node is shut down, and waits for the callbacks
//
// Guaranteed: no push arrives twice or out of order, and none is missing without a gap that announces it; status and
// results are never dropped. A window is a whole value that replaces an earlier revision, so a consumer that missed
// some can continue. Not guaranteed: that a job outlives its gate. When a restarted gate does not know the job, Wait
// returns ErrNotFinished; when no gate responds for Config.GateTimeout, it returns ErrGateGone. With either error it
// also returns what was reported of the job until then.
package client
