package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// Lock is a lock with at most one owner, and the resource that it protects. Each grant has a higher fencing
// token, which the owner sends with its requests to the resource.
//
//	Acquire{Owner}  returns a Granted, or Held{} if somebody has the lock; the current owner may get
//	                either, and in a Granted the same token as before
//	Release{Owner}  returns a bool: whether the owner had the lock
//	Expire{}        returns nothing: the system takes the lock from its owner, if it has one
//	Use{Token}      returns a bool: whether the resource accepted a request with that token; it must
//	                refuse a token that is lower than the highest that it has accepted, and no other
//
// If the leases of a system expire, add an Expire at that moment, as an operation that is called and returns
// there. Use is not needed if the lock protects nothing.
func Lock() porcupine.Model {
	return newModel(lockState{}, func(l lockState, input, output any) (lockState, bool) {
		switch in := input.(type) {
		case Acquire:
			return l.acquire(in.Owner, output)
		case Release:
			wasOwner := l.held && l.owner == in.Owner
			l.held = l.held && !wasOwner
			return l, matches(output, wasOwner)
		case Expire:
			l.held = false
			return l, noOutput(output)
		case Use:
			accepted := in.Token >= l.highestUsed
			l.highestUsed = max(l.highestUsed, in.Token)
			return l, matches(output, accepted)
		}
		return l, false
	})
}

type lockState struct {
	held        bool
	owner       string
	token       uint64 // the token of the latest grant; if unseen is set, the lowest value it can have
	unseen      bool   // no client has received the token
	highestUsed uint64 // the highest token that the resource has accepted
}

func (l lockState) acquire(owner string, output any) (lockState, bool) {
	granted, answered := output.(Granted)
	isOwner := l.held && l.owner == owner
	switch {
	case output == any(Held{}):
		return l, l.held
	case l.held && !isOwner:
		return l, isLost(output)
	case isLost(output):
		if !isOwner {
			l = lockState{held: true, owner: owner, token: l.token + 1, unseen: true, highestUsed: l.highestUsed}
		}
		return l, true
	case !answered:
		return l, false
	case isOwner && !l.unseen:
		return l, granted.Token == l.token
	case granted.Token < l.token, !isOwner && granted.Token == l.token:
		return l, false
	}
	return lockState{held: true, owner: owner, token: granted.Token, highestUsed: l.highestUsed}, true
}

// Acquire requests the lock.
type Acquire struct{ Owner string }

// Granted is the response if the lock was acquired. Tokens are positive.
type Granted struct{ Token uint64 }

// Held is the response if somebody has the lock.
type Held struct{}

// Release releases the lock.
type Release struct{ Owner string }

// Expire is the end of a lease.
type Expire struct{}

// Use is a request to the protected resource.
type Use struct{ Token uint64 }

func (a Acquire) String() string { return a.Owner + " acquires" }
func (g Granted) String() string { return fmt.Sprintf("token %d", g.Token) }
func (Held) String() string      { return "held" }
func (r Release) String() string { return r.Owner + " releases" }
func (Expire) String() string    { return "expire" }
func (u Use) String() string     { return fmt.Sprintf("use token %d", u.Token) }
