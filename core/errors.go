package core

import (
	"errors"
	"fmt"
)

var (
	// ErrElapsed says that a wait reached its time limit.
	ErrElapsed = errors.New("time elapsed")
	// ErrClosed says that the endpoint was closed.
	ErrClosed = errors.New("endpoint closed")
	// ErrAddressInUse says that another endpoint listens on that address.
	ErrAddressInUse = errors.New("address in use")
	// ErrTooLarge says that a message is over the network's limit.
	ErrTooLarge = errors.New("message too large")
	// ErrQueueFull says that a bounded queue had no room.
	ErrQueueFull = errors.New("queue full")
	// ErrUnreachable says that no connection to the peer could be made.
	ErrUnreachable = errors.New("peer unreachable")
	// ErrRefused says that the peer does not accept this node, or this node the peer, because of a certificate.
	ErrRefused = errors.New("refused because of a certificate")

	// ErrDefinite matches a SendError whose message certainly was not delivered.
	ErrDefinite = errors.New("certainly not delivered")
	// ErrIndefinite matches a SendError whose message may have been delivered.
	ErrIndefinite = errors.New("may have been delivered")
)

// UnreachableError says why there is no connection to a peer. It matches ErrUnreachable. Its text is meant for users
// ("cannot reach 10.0.0.7:7400: connection refused"). A caller that knows what the peer is can write a more specific
// text from Address and Reason ("no gate at 10.0.0.7:7400: connection refused").
type UnreachableError struct {
	Address Address
	Reason  string // in a few words
	Cause   error  // the underlying network error; may be nil
}

func (e *UnreachableError) Error() string {
	return fmt.Sprintf("cannot reach %s: %s", e.Address, e.Reason)
}

// Unwrap returns the cause.
func (e *UnreachableError) Unwrap() error { return e.Cause }

// Is matches ErrUnreachable.
func (e *UnreachableError) Is(target error) bool { return target == ErrUnreachable }

// SendError is the error of Endpoint.Send. Retries, idempotency and exact accounting depend on Definite.
type SendError struct {
	To       Address
	Definite bool  // certainly not delivered
	Cause    error // never nil
}

// Error returns the text of an UnreachableError unchanged, because it names the peer and says that nothing was
// delivered.
func (e *SendError) Error() string {
	if unreachable, ok := e.Cause.(*UnreachableError); ok { //nolint:errorlint // a wrapper's text must be kept
		return unreachable.Error()
	}
	if !e.Definite {
		return fmt.Sprintf("send to %s: %v (may have been delivered)", e.To, e.Cause)
	}
	return fmt.Sprintf("send to %s: %v", e.To, e.Cause)
}

// Unwrap returns the cause.
func (e *SendError) Unwrap() error { return e.Cause }

// Is matches ErrDefinite or ErrIndefinite.
func (e *SendError) Is(target error) bool {
	if e.Definite {
		return target == ErrDefinite
	}
	return target == ErrIndefinite
}
