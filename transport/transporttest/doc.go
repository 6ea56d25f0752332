// Package transporttest helps to test code on a transport.Node, with goroutines. [NewEnv] starts a node for one test.
//
// A [Loop] is an endpoint in memory, for tests in the virtual time of testing/synctest, which does not pass while a
// goroutine waits for a socket. What is sent through a Loop arrives at itself, so that one rpc.Node is both the caller
// and the callee. It has no limits of message size and no queues by class, loses nothing and keeps the order: use
// package sim for tests of failures.
//
//simvet:outside tests use it with real goroutines
package transporttest
